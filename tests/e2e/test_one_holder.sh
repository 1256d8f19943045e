#!/usr/bin/env bash
# One lock has one holder, whichever client takes it: the short form of the drill in one_holder/.
. "$(dirname "$0")/lib.sh"
. "$E2E_HERE/one_holder.sh"

must apm2 dev up --dir "$DIR" --net "$E2E_NET" --gateway
compete --short --seed 1 --endings release recall force expel kill gateway restore \
    --kinds command c threads asyncio http session lock-service election-service recipe
pass
