# The gateway's settings: /etc/apm2-gateway/gateway.yaml. `apm2-gateway --help` lists all of them.
# The gateway is off until `systemctl enable --now apm2-gateway`.

node: n1                     # the validator that is asked first: this organisation's
run_dir: /run/apm2-gateway
# On a node's host, each start copies /etc/apm2/genesis.json to this place.
genesis: /var/lib/apm2-gateway/genesis.json

gateway_listen: "http://127.0.0.1:2379"

# For callers on other hosts:
# gateway_listen: "https://[::]:2379"
# gateway_tls_certificate: /etc/apm2-gateway/tls.crt
# gateway_tls_key: /etc/apm2-gateway/tls.key
# gateway_urls: "https://gw1.example.net:2379, https://gw2.example.net:2379"
