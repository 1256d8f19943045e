/* The edge of catching up: ranges from many peers, offered to consensus in order. */
#include "services/anti-entropy/anti_entropy.h"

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

static void request(struct anti_entropy *entropy, const struct catch_up_action *action,
                    struct unsent *unsent)
{
    if (anti_entropy_send(entropy, action->peer, WIRE_range_request, &action->request))
        return;
    MUST(unsent->n < CATCH_UP_SLOTS); /* each slot is asked for once at a time */
    unsent->list[unsent->n].peer = action->peer;
    unsent->list[unsent->n++].request = action->request.request;
}

static void keep(struct anti_entropy *entropy, uint32_t slot, const struct wire_range *range)
{
    struct kept_range *kept = &entropy->fetcher.kept[slot];
    size_t max = wire_encoded_max(WIRE_range, range);

    kept->frame = mem_new(1, max);
    kept->size = wire_encode(WIRE_range, range, kept->frame, max);
    MUST(kept->size > 0);
    anti_entropy_count_in(entropy, kept->size);
}

static bool ask_consensus(struct anti_entropy *entropy, const struct catch_up_action *action)
{
    struct wire_offer_range offer = {.request = action->question, .from = action->peer};

    if (action->slot < CATCH_UP_SLOTS)
        offer.range = span_of(entropy->fetcher.kept[action->slot].frame,
                              entropy->fetcher.kept[action->slot].size);
    size_t max = wire_encoded_max(WIRE_offer_range, &offer);
    uint8_t *out = mem_new(1, max);
    size_t size = wire_encode(WIRE_offer_range, &offer, out, max);
    MUST(size > 0);
    bool is_sent = sibling_send(entropy->fetcher.consensus, span_of(out, size));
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
static bool act(struct anti_entropy *entropy, const struct catch_up_action *action,
                const struct catch_up_input *input, struct unsent *unsent)
{
    switch (action->kind) {
    case CATCH_UP_DO_REQUEST:
        request(entropy, action, unsent);
        break;
    case CATCH_UP_DO_KEEP:
        keep(entropy, action->slot, input->range);
        break;
    case CATCH_UP_DO_ASK:
        return ask_consensus(entropy, action);
    case CATCH_UP_DO_ACCUSE:
        anti_entropy_report_strike(entropy, action->peer, action->accuse.reason,
                                   action->accuse.what);
        break;
    case CATCH_UP_DO_SAY:
        say(&entropy->fetcher.run);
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

static void step(struct anti_entropy *entropy, struct catch_up_input *input, struct unsent *unsent)
{
    struct catch_up_actions actions;
    bool is_asked = true;

    input->now_ms = clock_mono_ms();
    catch_up_step(&entropy->fetcher.run, input, &actions);
    for (uint32_t i = 0; i < actions.n; i++)
        is_asked &= act(entropy, &actions.list[i], input, unsent);
    drop_needless(&entropy->fetcher);
    if (!is_asked)
        step(entropy, &(struct catch_up_input){.kind = CATCH_UP_UNASKED}, unsent);
}

static void take(struct anti_entropy *entropy, struct catch_up_input *input)
{
    struct unsent unsent = {.n = 0};

    step(entropy, input, &unsent);
    while (unsent.n > 0) {
        unsent.n--;
        struct catch_up_input next = {.kind = CATCH_UP_UNSENT,
                                      .from = unsent.list[unsent.n].peer,
                                      .unsent = unsent.list[unsent.n].request};
        step(entropy, &next, &unsent);
    }
}

void block_fetcher_heard(struct anti_entropy *entropy, uint32_t peer)
{
    take(entropy, &(struct catch_up_input){.kind = CATCH_UP_HEARD, .from = peer});
}

void block_fetcher_turn(struct anti_entropy *entropy)
{
    take(entropy, &(struct catch_up_input){.kind = CATCH_UP_TICK});
}

void on_range(struct anti_entropy *entropy, uint32_t from, const struct wire_range *message)
{
    if (ledger_copy_take(entropy, from, message))
        return;
    take(entropy, &(struct catch_up_input){.kind = CATCH_UP_RANGE, .from = from, .range = message});
}

void on_pruned(struct anti_entropy *entropy, uint32_t from, const struct wire_pruned *message)
{
    if (!ledger_copy_take_floor(entropy, from, message))
        take(entropy,
             &(struct catch_up_input){.kind = CATCH_UP_PRUNED, .from = from, .pruned = message});
}

static void on_consensus(void *arg, struct span frame)
{
    struct anti_entropy *entropy = arg;
    struct wire_offer_reply reply;

    if (wire_decode_as(WIRE_offer_reply, frame, &reply) != WIRE_OK)
        return;
    struct catch_up_input input = {.kind = CATCH_UP_REPLY};
    input.reply.request = reply.request;
    input.reply.is_busy = admin_err_named(reply.error) == APM_ERR_BUSY;
    input.reply.is_refused = admin_err_named(reply.error) == APM_ERR_REJECTED;
    input.reply.committed = reply.committed_height;
    input.reply.tip = reply.tip_height;
    input.reply.beat_ms = beat_next_ms(entropy->env->node, clock_mono_ms(), CATCH_UP_REST_MS);
    take(entropy, &input);
}

/* ---- life ---- */

enum apm_err block_fetcher_start(struct anti_entropy *entropy)
{
    struct block_fetcher *fetcher = &entropy->fetcher;
    const struct catch_up_config config = {
        .set = &entropy->members.members.set,
        .strikes = &entropy->exchange.strikes,
        .self = entropy->self,
        .n = entropy->members.members.n,
    };
    char path[ADMIN_PATH_MAX + 1];
    const struct sibling_config consensus = {
        .zmq = entropy->env->zmq,
        .loop = entropy->env->loop,
        .path = path,
        .reconnect_ms = 200,
        .received = on_consensus,
        .arg = entropy,
    };

    catch_up_init(&fetcher->run, &config);
    enum apm_err err = admin_path(entropy->env->run_dir, "apm2-consensus", path);
    return err == APM_OK ? sibling_open(&consensus, &fetcher->consensus) : err;
}

void block_fetcher_stop(struct anti_entropy *entropy)
{
    struct block_fetcher *fetcher = &entropy->fetcher;

    sibling_close(&fetcher->consensus);
    for (uint32_t i = 0; i < CATCH_UP_SLOTS; i++)
        free(fetcher->kept[i].frame);
}
