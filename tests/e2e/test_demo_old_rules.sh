#!/usr/bin/env bash
# On a cluster with the rules of 0.3.0, scripts/demo says that it founds no consortium, and leaves
# the rules alone. Its files do not keep `dev up --fresh` from replacing the cluster.
. "$(dirname "$0")/lib.sh"
. "$(dirname "$0")/expect.sh"

must apm2 dev up --dir "$DIR" --net "$E2E_NET" --parameter rules_version=4
must env PATH="${APM2_BIN%/*}:$PATH" "$E2E_HERE/../../scripts/demo" "$DIR"
says 'cannot found a consortium'
says 'version 4 of the rules'
says 'valid: .* held by bolt'
expect 0 apm2 governance parameters --json
shows '.parameters.rules_version == 4 and .used.leases_max == 0'

must apm2 dev down
must apm2 dev up --dir "$DIR" --net "$E2E_NET" --fresh --yes
[[ -z $(find "$DIR" -name acme.pem) ]] || fail "a new cluster has the old demo's keys"
pass
