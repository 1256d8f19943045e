/* The same as checkers/situations.c for the gateway, whose headers clash with those of libapm2. */
#include "common/pure/etcd/etcd_name.h"
#include "services/gateway/etcd/message/etcd_error.h"
#include "services/gateway/etcd/store/etcd_store.h"
#include "services/gateway/server/exchange_state.h"
#include "services/gateway/server/grpc_answer.h"
#include "services/gateway/server/probe.h"
#include "services/gateway/server/server_state.h"
#include "tests/whole/system/job.h"
#include "tests/whole/system/wrap.h"

WRAP(bool, etcd_error_is_passing, const char *name)
{
    situation("too few validators answer a mirror", strcmp(name, "UNDECIDED") == 0);
    return real_etcd_error_is_passing(name);
}

WRAP(void, grpc_answer_cut, struct exchange *exchange)
{
    situation("a gateway that stops cuts a stream",
              exchange->server->is_draining && exchange->is_stream);
    real_grpc_answer_cut(exchange);
}

WRAP(bool, caller_lacks_quorum, const struct caller *caller)
{
    const struct probe *probe = &caller->server->probe;
    const uint64_t now_ms = (true_us + this_host()->uptime_offset_us) / MS;

    situation("only the answers to calls show a gateway its quorum",
              !probe->lacks_quorum && !probe->is_ok && now_ms > probe->patient_until_ms + 1000);
    return real_caller_lacks_quorum(caller);
}

WRAP(void, etcd_store_prepend, struct etcd_store *store, struct etcd_store *past)
{
    for (const struct etcd_key *key = etcd_index_first(&past->index); key != nullptr;
         key = etcd_key_next(key))
        situation("a gateway loads a compaction whose predecessor is pruned",
                  strcmp(key->name + past->prefix_size, ETCD_COMPACTED_NAME) == 0 &&
                      key->newest->older == nullptr && key->newest->object.n_changes > 1 &&
                      key->newest->object.revision > past->floor);
    real_etcd_store_prepend(store, past);
}
