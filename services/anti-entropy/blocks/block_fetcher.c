/* The edge of catching up: ranges from many peers, offered to consensus in order. */
#include "services/anti-entropy/blocks/block_fetcher.h"

#include <stdlib.h>

#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* ---- actions ---- */

/* Requests that did not leave: told to the core after its other actions. */
struct unsent {
    uint32_t n;
    struct {
        uint32_t peer;
        uint64_t request;
    } list[CATCH_UP_SLOTS];
};

static void request(struct block_fetcher *fetcher, const struct catch_up_action *action,
                    struct unsent *unsent)
{
    if (data_peers_send(fetcher->peers, action->peer, WIRE_range_request, &action->request))
        return;
    MUST(unsent->n < CATCH_UP_SLOTS); /* each slot is asked for once at a time */
    unsent->list[unsent->n].peer = action->peer;
    unsent->list[unsent->n++].request = action->request.request;
}

static void keep(struct block_fetcher *fetcher, uint32_t slot, const struct wire_range *range)
{
    struct kept_range *kept = &fetcher->kept[slot];
    size_t max = wire_encoded_max(WIRE_range, range);

    kept->frame = mem_new(1, max);
    kept->size = wire_encode(WIRE_range, range, kept->frame, max);
    MUST(kept->size > 0);
    data_peers_count_in(fetcher->peers, kept->size);
}

static bool ask_consensus(struct block_fetcher *fetcher, const struct catch_up_action *action)
{
    struct wire_offer_range offer = {.request = action->question, .from = action->peer};

    if (action->slot < CATCH_UP_SLOTS)
        offer.range = span_of(fetcher->kept[action->slot].frame, fetcher->kept[action->slot].size);
    size_t max = wire_encoded_max(WIRE_offer_range, &offer);
    uint8_t *out = mem_new(1, max);
    size_t size = wire_encode(WIRE_offer_range, &offer, out, max);
    MUST(size > 0);
    bool is_sent = sibling_send(fetcher->consensus, span_of(out, size));
    free(out);
    return is_sent;
}

static void say(const struct catch_up *run)
{
    if (run->is_active)
        LOG_INFO("catching_up", F_U64("height", run->committed), F_U64("tip", run->tip));
    else
        LOG_INFO("caught_up", F_U64("height", run->committed), F_U64("blocks", run->last.blocks),
                 F_U64("bytes", run->last.bytes), F_U64("took_ms", run->last.took_ms),
                 F_U64("overdue", run->n_overdue));
}

/* False: consensus cannot be asked. */
static bool act(struct block_fetcher *fetcher, const struct catch_up_action *action,
                const struct catch_up_input *input, struct unsent *unsent)
{
    switch (action->kind) {
    case CATCH_UP_DO_REQUEST:
        request(fetcher, action, unsent);
        break;
    case CATCH_UP_DO_KEEP:
        keep(fetcher, action->slot, input->range);
        break;
    case CATCH_UP_DO_ASK:
        return ask_consensus(fetcher, action);
    case CATCH_UP_DO_ACCUSE:
        data_peers_report_strike(fetcher->peers, action->peer, action->accuse.reason,
                                 action->accuse.what);
        break;
    case CATCH_UP_DO_SAY:
        say(&fetcher->run);
        break;
    }
    return true;
}

/* ---- inputs ---- */

static void drop_needless(struct block_fetcher *fetcher)
{
    for (uint32_t i = 0; i < CATCH_UP_SLOTS; i++) {
        if (fetcher->run.slots[i].state == SLOT_READY)
            continue;
        free(fetcher->kept[i].frame);
        fetcher->kept[i] = (struct kept_range){.frame = NULL};
    }
}

static void step(struct block_fetcher *fetcher, struct catch_up_input *input, struct unsent *unsent)
{
    struct catch_up_actions actions;
    bool is_asked = true;

    input->now_ms = clock_mono_ms();
    catch_up_step(&fetcher->run, input, &actions);
    for (uint32_t i = 0; i < actions.n; i++)
        is_asked &= act(fetcher, &actions.list[i], input, unsent);
    drop_needless(fetcher);
    if (!is_asked)
        step(fetcher, &(struct catch_up_input){.kind = CATCH_UP_UNASKED}, unsent);
}

static void take(struct block_fetcher *fetcher, struct catch_up_input *input)
{
    struct unsent unsent = {.n = 0};

    step(fetcher, input, &unsent);
    while (unsent.n > 0) {
        unsent.n--;
        struct catch_up_input next = {.kind = CATCH_UP_UNSENT,
                                      .from = unsent.list[unsent.n].peer,
                                      .unsent = unsent.list[unsent.n].request};
        step(fetcher, &next, &unsent);
    }
}

void block_fetcher_heard(struct block_fetcher *fetcher, uint32_t peer)
{
    take(fetcher, &(struct catch_up_input){.kind = CATCH_UP_HEARD, .from = peer});
}

void block_fetcher_turn(struct block_fetcher *fetcher)
{
    take(fetcher, &(struct catch_up_input){.kind = CATCH_UP_TICK});
}

void block_fetcher_on_range(struct block_fetcher *fetcher, uint32_t from,
                            const struct wire_range *message)
{
    take(fetcher, &(struct catch_up_input){.kind = CATCH_UP_RANGE, .from = from, .range = message});
}

void block_fetcher_on_pruned(struct block_fetcher *fetcher, uint32_t from,
                             const struct wire_pruned *message)
{
    take(fetcher,
         &(struct catch_up_input){.kind = CATCH_UP_PRUNED, .from = from, .pruned = message});
}

static void on_consensus(void *arg, struct span frame)
{
    struct block_fetcher *fetcher = arg;
    struct wire_offer_reply reply;

    if (wire_decode_as(WIRE_offer_reply, frame, &reply) != WIRE_OK)
        return;
    struct catch_up_input input = {.kind = CATCH_UP_REPLY};
    input.reply.request = reply.request;
    input.reply.is_busy = admin_err_named(reply.error) == APM_ERR_BUSY;
    input.reply.is_refused = admin_err_named(reply.error) == APM_ERR_REJECTED;
    input.reply.committed = reply.committed_height;
    input.reply.tip = reply.tip_height;
    input.reply.beat_ms = beat_next_ms(fetcher->env->node, clock_mono_ms(), CATCH_UP_REST_MS);
    take(fetcher, &input);
}

/* ---- life ---- */

enum apm_err block_fetcher_start(struct block_fetcher *fetcher)
{
    const struct catch_up_config config = {
        .set = &fetcher->roster->members.members.set,
        .strikes = fetcher->peers->strikes,
        .self = fetcher->roster->self,
        .n = fetcher->roster->members.members.n,
    };
    char path[ADMIN_PATH_MAX + 1];
    const struct sibling_config consensus = {
        .zmq = fetcher->env->zmq,
        .loop = fetcher->env->loop,
        .path = path,
        .reconnect_ms = 200,
        .received = on_consensus,
        .arg = fetcher,
    };

    catch_up_init(&fetcher->run, &config);
    enum apm_err err = admin_path(fetcher->env->run_dir, "apm2-consensus", path);
    return err == APM_OK ? sibling_open(&consensus, &fetcher->consensus) : err;
}

void block_fetcher_stop(struct block_fetcher *fetcher)
{
    sibling_close(&fetcher->consensus);
    for (uint32_t i = 0; i < CATCH_UP_SLOTS; i++)
        free(fetcher->kept[i].frame);
}
