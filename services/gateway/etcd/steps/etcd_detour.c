#include "services/gateway/etcd/steps/etcd_detour.h"

#include "common/platform/os/clock.h"

struct etcd_detour etcd_detour_of(struct etcd_reads *reads, struct etcd_op *op, bool names_revision)
{
    struct etcd_request *request = reads->request;
    const bool is_old_range = op->kind == ETCD_OP_GET && names_revision;

    return (struct etcd_detour){
        .request = request,
        .op = op,
        .may_redirect =
            request->is_one_run && etcd_redirect_is_possible(request) &&
            (etcd_redirect_is_invisible(request) || (names_revision && !etcd_op_may_write(op))),
        .rewind = {.reads = reads,
                   .get = op,
                   .phase = is_old_range ? ETCD_REWIND_IDLE : ETCD_REWIND_FAILED},
    };
}

bool etcd_detour_is_certain(const struct etcd_detour *detour)
{
    const struct etcd_memory *memory = detour->request->memory;
    const uint64_t revision = (uint64_t)detour->op->get.revision;

    return detour->op->kind == ETCD_OP_GET && detour->op->get.revision > 0 &&
           (revision < memory->revision || revision < memory->mirror.load.last_revision);
}

static void begin_redirect(struct etcd_detour *detour)
{
    if (detour->redirect.since_ms == 0)
        detour->redirect = etcd_redirect_begin(
            detour->request,
            detour->op->kind == ETCD_OP_GET ? ETCD_REDIRECT_RANGE : ETCD_REDIRECT_OTHER_CALL,
            exchange_body(detour->request->exchange));
}

static bool is_redirect_due(struct etcd_detour *detour)
{
    const struct etcd_request *request = detour->request;

    if (!detour->may_redirect)
        return false;
    begin_redirect(detour);
    return etcd_redirect_is_due(request, &detour->redirect) &&
           (etcd_redirect_is_invisible(request) || etcd_rewind_is_hopeless(&detour->rewind) ||
            clock_mono_ms() >= exchange_arrived_ms(request->exchange) + ETCD_REWIND_PATIENCE_MS);
}

enum etcd_detour_step etcd_detour_next(struct etcd_detour *detour)
{
    if (detour->rewind.phase == ETCD_REWIND_DONE && etcd_rewind_plan(&detour->rewind))
        return ETCD_DETOUR_PLANNED;
    if (!is_redirect_due(detour)) {
        etcd_rewind_start(&detour->rewind);
        return ETCD_DETOUR_WAIT;
    }
    etcd_rewind_give_up(&detour->rewind);
    etcd_redirect_send(detour->request, &detour->redirect);
    return ETCD_DETOUR_ENDED;
}

/* No load will end this, so the client has to learn the true cause unless it is served elsewhere.
 */
bool etcd_detour_if_outgrown(struct etcd_detour *detour)
{
    struct etcd_request *request = detour->request;

    if (!detour->may_redirect || !etcd_redirect_is_invisible(request) ||
        !request->memory->mirror.is_outgrown)
        return false;
    begin_redirect(detour);
    if (exchange_client_is_stuck(request->exchange))
        return false;
    etcd_redirect_send(request, &detour->redirect);
    return true;
}

void etcd_detour_end(struct etcd_detour *detour)
{
    etcd_rewind_stop(&detour->rewind);
}
