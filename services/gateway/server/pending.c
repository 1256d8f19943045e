#include "services/gateway/server/pending.h"

#include "common/pure/base/must.h"

void pending_start(struct pending *pending, struct apm2_call *call, pending_fn *done, void *state)
{
    MUST(pending->call == nullptr && call != nullptr);
    *pending = (struct pending){call, done, state};
    apm2_call_set_context(call, pending);
}

void pending_cancel(struct pending *pending)
{
    apm2_call_close(&pending->call);
}
