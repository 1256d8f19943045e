/* The edge of catching up: ranges from many peers, offered to consensus in order. */
#include "services/anti-entropy/blocks/block_fetcher.h"

#include <stdlib.h>

#include "common/platform/os/beat.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* Every event begins here, so that the machine knows the time. */
static struct catch_up *run_now(struct block_fetcher *fetcher)
{
    fetcher->run.fetch.now_ms = clock_mono_ms();
    return &fetcher->run;
}

static struct kept_range *kept_for(struct block_fetcher *fetcher, const struct range_slot *slot)
{
    return &fetcher->kept[slot - fetcher->run.fetch.slots];
}

/* ---- what goes out ---- */

static void ask_peers(struct block_fetcher *fetcher)
{
    struct block_fetch *fetch = &fetcher->run.fetch;
    struct range_slot *slot;
    uint32_t peer;

    sources_watch(&fetch->sources, data_peers_inflow(fetcher->peers));
    while ((peer = block_fetch_expire(fetch)) != SOURCE_NONE)
        data_peers_report_strike(fetcher->peers, peer, STRIKE_WITHHELD, "range of blocks");
    while (catch_up_may_ask(&fetcher->run) &&
           (slot = block_fetch_choose(fetch, &peer)) != nullptr) {
        const struct wire_range_request request = block_fetch_ask(fetch, slot, peer);
        if (!data_peers_send(fetcher->peers, peer, WIRE_range_request, &request))
            block_fetch_unsent(fetch, peer, request.request);
    }
}

static bool ask_consensus(struct block_fetcher *fetcher)
{
    const struct range_slot *slot = fetcher->run.offered;
    struct wire_offer_range offer = {
        .request = fetcher->run.question,
        .from = catch_up_is_receiving(&fetcher->run, &fetcher->peers->inflow)};

    if (slot != nullptr) {
        const struct kept_range *kept = kept_for(fetcher, slot);
        offer.from = slot->peer;
        offer.range = span_of(kept->frame, kept->size);
    }
    size_t max = wire_encoded_max(WIRE_offer_range, &offer);
    uint8_t *out = mem_new(1, max);
    size_t size = wire_encode(WIRE_offer_range, &offer, out, max);
    MUST(size > 0);
    bool is_sent = sibling_send(fetcher->consensus, span_of(out, size));
    free(out);
    return is_sent;
}

void block_fetcher_turn(struct block_fetcher *fetcher)
{
    struct catch_up *run = run_now(fetcher);

    if (run->fetch.is_active)
        ask_peers(fetcher);
    if (catch_up_ask(run) && !ask_consensus(fetcher))
        catch_up_unasked(run_now(fetcher));
}

/* ---- what comes in ---- */

static void keep(struct block_fetcher *fetcher, const struct range_slot *slot,
                 const struct wire_range *range)
{
    struct kept_range *kept = kept_for(fetcher, slot);
    size_t max = wire_encoded_max(WIRE_range, range);

    kept->frame = mem_new(1, max);
    kept->size = wire_encode(WIRE_range, range, kept->frame, max);
    MUST(kept->size > 0);
    data_peers_count_in(fetcher->peers, kept->size);
}

static void drop_needless(struct block_fetcher *fetcher)
{
    for (uint32_t i = 0; i < BLOCK_FETCH_SLOTS; i++) {
        if (fetcher->run.fetch.slots[i].state == RANGE_READY)
            continue;
        free(fetcher->kept[i].frame);
        fetcher->kept[i] = (struct kept_range){.frame = nullptr};
    }
}

static void say(const struct catch_up *run)
{
    if (run->fetch.is_active)
        LOG_INFO("catching_up", F_U64("height", run->committed), F_U64("tip", run->fetch.tip));
    else
        LOG_INFO("caught_up", F_U64("height", run->committed), F_U64("blocks", run->last.blocks),
                 F_U64("bytes", run->last.bytes), F_U64("took_ms", run->last.took_ms),
                 F_U64("overdue", run->fetch.n_overdue));
}

void block_fetcher_heard(struct block_fetcher *fetcher, uint32_t peer)
{
    struct sources *sources = &run_now(fetcher)->fetch.sources;

    sources_hear(sources, sources->heard | UINT64_C(1) << peer);
}

void block_fetcher_on_range(struct block_fetcher *fetcher, uint32_t from,
                            const struct wire_range *message)
{
    const struct catch_up_news news = catch_up_take_range(run_now(fetcher), from, message);

    if (news.reason != STRIKE_NONE)
        data_peers_report_strike(fetcher->peers, news.peer, news.reason, news.what);
    if (news.kept != nullptr)
        keep(fetcher, news.kept, message);
}

void block_fetcher_on_pruned(struct block_fetcher *fetcher, uint32_t from,
                             const struct wire_pruned *message)
{
    block_fetch_pruned(&run_now(fetcher)->fetch, from, message);
}

static void on_consensus(void *arg, struct span frame)
{
    struct block_fetcher *fetcher = arg;
    struct wire_offer_reply reply;

    if (wire_decode_as(WIRE_offer_reply, frame, &reply) != WIRE_OK)
        return;
    const struct catch_up_reply facts = {
        .request = reply.request,
        .is_busy = admin_err_named(reply.error) == APM_ERR_BUSY,
        .is_refused = admin_err_named(reply.error) == APM_ERR_REJECTED,
        .committed = reply.committed_height,
        .tip = reply.tip_height,
        .beat_ms = beat_next_ms(fetcher->env->node, clock_mono_ms(), CATCH_UP_REST_MS),
    };
    const struct catch_up_news news = catch_up_take_reply(run_now(fetcher), &facts);
    if (news.reason != STRIKE_NONE)
        data_peers_report_strike(fetcher->peers, news.peer, news.reason, news.what);
    if (news.has_begun_or_ended)
        say(&fetcher->run);
    drop_needless(fetcher);
}

/* ---- life ---- */

enum apm_err block_fetcher_start(struct block_fetcher *fetcher)
{
    const struct block_fetch_config config = {
        .role = BLOCK_FETCH_PARALLEL,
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

    fetcher->run.set = &fetcher->roster->members.members.set;
    block_fetch_init(&fetcher->run.fetch, &config);
    enum apm_err err = admin_path(fetcher->env->run_dir, "apm2-consensus", path);
    return err == APM_OK ? sibling_open(&consensus, &fetcher->consensus) : err;
}

void block_fetcher_stop(struct block_fetcher *fetcher)
{
    sibling_close(&fetcher->consensus);
    for (uint32_t i = 0; i < BLOCK_FETCH_SLOTS; i++)
        free(fetcher->kept[i].frame);
}
