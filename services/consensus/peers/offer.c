/* OFFER_RANGE: complete ranges of blocks from this node's apm2-anti-entropy. */
#include "services/consensus/node.h"

#include <stdlib.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* After this long without an offer, anti-entropy counts as absent. */
#define FED_MS 1500u
/* At the beginning a wide gap is left to anti-entropy, which may have just been started, too. */
#define GAP_MIN 64u
#define BEGIN_MS 2000u
#define APPEAR_MS 700u

/* The height that more than f validators report: a single liar cannot raise it. */
uint64_t node_tip_height(const struct node *node)
{
    uint64_t heights[VALIDATORS_MAX];
    uint32_t n = 0;
    uint32_t f = (node->members->n - 1) / 3;

    for (uint32_t i = 0; i < node->members->n; i++) {
        if (i == node->self)
            continue;
        uint64_t height = node->view.peers[i].committed_height;
        uint32_t at = n++;
        for (; at > 0 && heights[at - 1] < height; at--)
            heights[at] = heights[at - 1];
        heights[at] = height;
    }
    return n > f ? heights[f] : 0;
}

static void reply(struct node *node, const struct client_ref *client, uint64_t request,
                  enum apm_err err)
{
    bool has_room = node->phase == NODE_RUNNING && !commit_log_is_busy(&node->log) &&
                    epochs_unknown_rules(node) == 0;
    const struct wire_offer_reply message = {
        .request = request,
        .error = log_text(apm_err_name(err)),
        .committed_height = node->view.committed.height,
        .executed_height = node->view.executed_height,
        .tip_height = node_tip_height(node),
        .room = has_room ? COMMIT_LOG_MAX - node->log.n : 0,
        .is_voting = node->phase == NODE_RUNNING && !node->sync.is_active,
    };
    uint8_t out[256];
    size_t size = wire_encode(WIRE_offer_reply, &message, out, sizeof(out));

    MUST(size > 0);
    clients_send(node, client, span_of(out, size));
}

/* The range itself. Its sender is recorded as a validator, whatever else it is. */
static enum apm_err take(struct node *node, const struct wire_offer_range *offer)
{
    struct wire_range range;

    if (offer->from >= node->members->n ||
        wire_decode_as(WIRE_range, offer->range, &range) != WIRE_OK)
        return APM_ERR_BAD_INPUT;
    return sync_take(node, (uint32_t)offer->from, &range, false) ? APM_OK : APM_ERR_REJECTED;
}

static void drop(struct offer_intake *intake)
{
    free(intake->frame);
    intake->frame = NULL;
    intake->size = 0;
}

bool offer_on_frame(struct node *node, const struct client_ref *client, struct span frame)
{
    struct offer_intake *intake = &node->offers;
    struct wire_message message;

    if (wire_decode(frame, &message) != WIRE_OK || message.id != WIRE_offer_range)
        return false;
    const struct wire_offer_range *offer = &message.offer_range;
    if (node->phase != NODE_RUNNING || (offer->range.size > 0 && intake->frame != NULL)) {
        reply(node, client, offer->request, APM_ERR_BUSY);
    } else if (offer->range.size == 0) {
        intake->polled_ms = clock_mono_ms();
        reply(node, client, offer->request, APM_OK);
    } else {
        intake->client = *client;
        intake->frame = mem_new(1, frame.size);
        intake->size = frame.size;
        memcpy(intake->frame, frame.data, frame.size);
    }
    return true;
}

void offer_turn(struct node *node, uint64_t now_ms)
{
    struct offer_intake *intake = &node->offers;
    struct wire_offer_range offer;

    if (!offer_is_due(intake, &node->log))
        return;
    MUST(wire_decode_as(WIRE_offer_range, span_of(intake->frame, intake->size), &offer) == WIRE_OK);
    uint64_t before = node->view.committed.height;
    enum apm_err err = take(node, &offer);
    if (node->view.committed.height > before) {
        intake->fed_ms = now_ms;
        node->sync.request_answered = true;
    }
    reply(node, &intake->client, offer.request, err);
    drop(intake);
}

bool offer_is_fed(const struct node *node, uint64_t now_ms)
{
    const struct offer_intake *intake = &node->offers;
    bool is_watched = intake->polled_ms != 0 && now_ms < intake->polled_ms + FED_MS;
    /* Any validator's report is enough: a false one costs at most BEGIN_MS. */
    uint64_t tip = node_tip_height(node);
    if (node->sync.tip_height > tip)
        tip = node->sync.tip_height;
    bool is_wide = tip > node->view.committed.height + GAP_MIN;

    if (is_wide && now_ms < node->sync.started_ms + (is_watched ? BEGIN_MS : APPEAR_MS))
        return true;
    return intake->frame != NULL || (intake->fed_ms != 0 && now_ms < intake->fed_ms + FED_MS);
}
