/* OFFER_RANGE: complete ranges of blocks from this node's apm2-anti-entropy. */
#include "services/consensus/catchup/sync.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

static void reply(struct syncer *sync, const struct client_ref *client, uint64_t request,
                  enum apm_err err)
{
    bool has_room = sync->driver->phase == NODE_RUNNING && !commit_log_is_busy(sync->log) &&
                    epochs_unknown_rules(sync->epochs) == 0;
    const struct wire_offer_reply message = {
        .request = request,
        .error = log_text(apm_err_name(err)),
        .committed_height = sync->driver->view.committed.height,
        .executed_height = sync->driver->view.executed_height,
        .tip_height = peers_tip_height(sync->peers),
        .room = has_room ? COMMIT_LOG_MAX - sync->log->n : 0,
        .is_voting = sync->driver->phase == NODE_RUNNING && !sync->fetch.is_active,
    };
    uint8_t out[256];
    size_t size = wire_encode(WIRE_offer_reply, &message, out, sizeof(out));

    MUST(size > 0);
    clients_send(sync->clients, client, span_of(out, size));
}

/* The range itself. Its sender is recorded as a validator, whatever else it is. */
static enum apm_err take(struct syncer *sync, const struct wire_offer_range *offer)
{
    struct wire_range range;

    if (offer->from >= sync->roster->members->n ||
        wire_decode_as(WIRE_range, offer->range, &range) != WIRE_OK)
        return APM_ERR_BAD_INPUT;
    return sync_take(sync, (uint32_t)offer->from, &range, false) ? APM_OK : APM_ERR_REJECTED;
}

static void drop(struct offer_intake *intake)
{
    free(intake->frame);
    intake->frame = nullptr;
    intake->size = 0;
}

void offer_stop(struct syncer *sync)
{
    drop(&sync->offers);
}

bool offer_on_frame(struct syncer *sync, const struct client_ref *client, struct span frame)
{
    struct offer_intake *intake = &sync->offers;
    struct wire_message message;

    if (wire_decode(frame, &message) != WIRE_OK || message.id != WIRE_offer_range)
        return false;
    const struct wire_offer_range *offer = &message.offer_range;
    if (sync->driver->phase != NODE_RUNNING ||
        (offer->range.size > 0 && intake->frame != nullptr)) {
        reply(sync, client, offer->request, APM_ERR_BUSY);
    } else if (offer->range.size == 0) {
        intake->polled_ms = clock_mono_ms();
        if (offer->from != 0)
            intake->fed_ms = intake->polled_ms;
        reply(sync, client, offer->request, sync_wants_offers(sync) ? APM_OK : APM_ERR_BUSY);
    } else {
        intake->client = *client;
        intake->frame = mem_new(1, frame.size);
        intake->size = frame.size;
        memcpy(intake->frame, frame.data, frame.size);
    }
    return true;
}

void offer_turn(struct syncer *sync, uint64_t now_ms)
{
    struct offer_intake *intake = &sync->offers;
    struct wire_offer_range offer;

    if (!offer_is_due(intake, sync->log))
        return;
    MUST(wire_decode_as(WIRE_offer_range, span_of(intake->frame, intake->size), &offer) == WIRE_OK);
    uint64_t before = sync->driver->view.committed.height;
    enum apm_err err = take(sync, &offer);
    if (sync->driver->view.committed.height > before) {
        intake->fed_ms = now_ms;
        sync->request_answered = true;
    }
    reply(sync, &intake->client, offer.request, err);
    drop(intake);
}
