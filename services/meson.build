subdir('consensus')
subdir('anti-entropy')
subdir('schema-registry')
subdir('byzantine-monitor')
subdir('libapm2')
subdir('gateway')
subdir('metrics-exporter')
subdir('apm2d')
subdir('cli')

# What `apm2 dev up` needs, for scripts that build no more: ninja node
alias_target('node', apm2, apm2d, apm2_consensus, apm2_anti_entropy, apm2_schema_registry,
  apm2_byzantine_monitor, apm2_metrics_exporter)
# The shared library, which the Python package loads: ninja library
alias_target('library', libapm2)
# What `apm2 dev up --gateway` needs besides: ninja gateway
alias_target('gateway', apm2_gateway)
