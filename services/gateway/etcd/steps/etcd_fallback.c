/* Chooses between waiting, redirecting and reading from the validators while the mirror loads.
 * etcd_run.c calls it. */
#include "services/gateway/etcd/steps/etcd_fallback.h"

#include "common/platform/os/clock.h"

struct etcd_fallback etcd_fallback_of(struct etcd_reads *reads, struct etcd_op *op,
                                      bool names_revision)
{
    struct etcd_request *request = reads->request;
    const bool is_old_range = op->kind == ETCD_OP_GET && names_revision;

    return (struct etcd_fallback){
        .request = request,
        .op = op,
        /* A request of several runs may have written already, so it is never redirected. A visible
         * redirect is only for a read that names a revision. */
        .may_redirect =
            request->is_one_run && etcd_redirect_is_possible(request) &&
            (etcd_redirect_is_invisible(request) || (names_revision && !etcd_op_may_write(op))),
        .old_range = {.reads = reads,
                      .get = op,
                      .phase = is_old_range ? ETCD_OLD_RANGE_IDLE : ETCD_OLD_RANGE_FAILED},
    };
}

bool etcd_fallback_is_certain(const struct etcd_fallback *fallback)
{
    const struct etcd_memory *memory = fallback->request->memory;
    const uint64_t revision = (uint64_t)fallback->op->get.revision;

    return fallback->op->kind == ETCD_OP_GET && fallback->op->get.revision > 0 &&
           (revision < memory->revision || revision < memory->mirror.load.last_revision);
}

/* Notes, once, that the request has begun to wait. Its body identifies its repetitions. */
static void begin_redirect(struct etcd_fallback *fallback)
{
    if (fallback->redirect.since_ms == 0)
        fallback->redirect = etcd_redirect_begin(
            fallback->request,
            fallback->op->kind == ETCD_OP_GET ? ETCD_REDIRECT_RANGE : ETCD_REDIRECT_OTHER_CALL,
            exchange_body(fallback->request->exchange));
}

/* etcd_redirect.h decides when the client has waited enough. A visible redirect is delayed further
 * while the read from the validators may still succeed in time. */
static bool is_redirect_due(struct etcd_fallback *fallback)
{
    const struct etcd_request *request = fallback->request;

    if (!fallback->may_redirect)
        return false;
    begin_redirect(fallback);
    return etcd_redirect_is_due(request, &fallback->redirect) &&
           (etcd_redirect_is_invisible(request) ||
            etcd_old_range_is_hopeless(&fallback->old_range) ||
            clock_mono_ms() >= exchange_arrived_ms(request->exchange) + ETCD_OLD_RANGE_PATIENCE_MS);
}

enum etcd_fallback_step etcd_fallback_next(struct etcd_fallback *fallback)
{
    if (fallback->old_range.phase == ETCD_OLD_RANGE_DONE &&
        etcd_old_range_plan(&fallback->old_range))
        return ETCD_FALLBACK_PLANNED;
    if (!is_redirect_due(fallback)) {
        etcd_old_range_start(&fallback->old_range);
        return ETCD_FALLBACK_WAIT;
    }
    etcd_old_range_give_up(&fallback->old_range);
    etcd_redirect_send(fallback->request, &fallback->redirect);
    return ETCD_FALLBACK_ENDED;
}

/* Waiting would not help, because the keys do not fit. A *stuck* client keeps coming back, which
 * shows that no other gateway serves it, so it gets the real error instead of a redirect. */
bool etcd_fallback_if_outgrown(struct etcd_fallback *fallback)
{
    struct etcd_request *request = fallback->request;

    if (!fallback->may_redirect || !etcd_redirect_is_invisible(request) ||
        !request->memory->mirror.is_outgrown)
        return false;
    begin_redirect(fallback);
    if (exchange_client_is_stuck(request->exchange))
        return false;
    etcd_redirect_send(request, &fallback->redirect);
    return true;
}

void etcd_fallback_end(struct etcd_fallback *fallback)
{
    etcd_old_range_stop(&fallback->old_range);
}
