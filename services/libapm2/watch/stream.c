#include "services/libapm2/watch/stream.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/stream/body_wait.h"
#include "common/pure/stream/stream_tally.h"
#include "services/libapm2/watch/stream_witness.h"
#include "services/libapm2/watch/watch_shared.h"
#include "services/libapm2/engine/fanout.h"

/* Between two questions to a node whose answer has not helped: a liar cannot keep us busy. */
constexpr unsigned IDLE_PAUSE_MS = 100;
constexpr unsigned SHORT_PAUSE_MS = 10;
constexpr unsigned LIAR_PAUSE_MS = 5000;
constexpr unsigned UNCONFIRMED_MS = 200;
constexpr unsigned ASKS_ALL_MS = 30000;
/* For nodes that have yet to execute a grant, and for a rotated key to reach its file. */
constexpr unsigned REFUSED_MS = 3000;
/* A node whose state is older than this may be missing blocks. */
constexpr unsigned STALE_MS = 5000;

struct stream {
    struct task *owner;
    const char *space;
    enum stream_kind kind;
    uint64_t id;
    struct stream_filter filter;
    uint8_t filter_bytes[STREAM_KEYS_MAX * STREAM_KEY_BYTES]; /* the questions borrow them */
    size_t filter_size;
    bool is_aimed;
    char within[EVENT_RESOURCE_MAX + 1]; /* the questions borrow it too */
    bool tells_within;                   /* a node has denied a question that lacked it */

    uint32_t sender;
    struct body_wait body_wait;
    uint64_t all_send_below; /* a question for an earlier position asks for bodies at any peer */

    bool is_hurried;
    struct fanout fanout;
    struct stream_tally tally;
    struct stream_witness witnesses[VALIDATORS_MAX];
    struct eras eras; /* n is 0 until they are confirmed */
    uint64_t asks_all_until_ms;
    uint64_t heard_ms;
    uint64_t refused_ms; /* since when f + 1 refuse it alike; 0: they do not */
};

static const struct peer_table *peers_of(const struct stream *stream)
{
    return engine_peers(stream->owner->engine);
}

static void choose_sender(struct stream *stream, uint64_t candidates)
{
    stream->sender = peer_set_first(peer_table_best(peers_of(stream), candidates, 1));
    stream->body_wait = (struct body_wait){.is_waiting = false};
}

static void take_peers(struct fanout *fanout, uint64_t)
{
    struct stream *stream = OWNER_OF(fanout, struct stream, fanout);

    for (uint32_t i = 0; i < stream->tally.n; i++)
        stream_witness_clear(&stream->witnesses[i]);
    stream_tally_begin(&stream->tally, fanout->n_peers, fanout->n_needed, stream->tally.next);
    choose_sender(stream, peer_table_all(peers_of(stream)));
}

void stream_free(struct stream **stream)
{
    for (uint32_t i = 0; *stream != nullptr && i < (*stream)->tally.n; i++)
        stream_witness_clear(&(*stream)->witnesses[i]);
    if (*stream != nullptr)
        fanout_release(&(*stream)->fanout);
    free(*stream);
    *stream = nullptr;
}

void stream_aim(struct stream *stream, uint64_t from, const struct stream_filter *filter,
                struct span within)
{
    struct stream_tally *tally = &stream->tally;

    within.size = min_u64(within.size, EVENT_RESOURCE_MAX); /* the longest prefix of a capability */
    if (stream->is_aimed && from == tally->next && stream_filter_eq(filter, &stream->filter) &&
        span_is_text(within, stream->within))
        return;
    (void)snprintf(stream->within, sizeof(stream->within), "%.*s", (int)within.size, within.data);
    stream->is_aimed = true;
    stream->filter = *filter;
    stream->filter_size = stream_filter_encode(filter, stream->filter_bytes);
    if (from != tally->next)
        stream->all_send_below = 0;
    body_wait_end(&stream->body_wait, io_now_ms());
    stream->refused_ms = 0;
    stream_tally_begin(tally, tally->n, tally->needed, from);
    for (uint32_t i = 0; i < tally->n; i++) {
        struct stream_witness *witness = &stream->witnesses[i];
        if (stream->fanout.peers[i].request != nullptr)
            fanout_cancel(&stream->fanout, peer_bit(i));
        witness->is_set_aside = false;
        witness->refusal = APM_OK;
        witness->ask_ms = 0;
    }
}

/* ---- what the validators say together ---- */

uint64_t stream_position(const struct stream *stream)
{
    return stream->tally.next;
}

const struct eras *stream_eras(const struct stream *stream)
{
    return stream->eras.n > 0 ? &stream->eras : nullptr;
}

bool stream_tells_prefix(const struct stream *stream)
{
    return stream->tells_within;
}

uint64_t stream_heard_ms(const struct stream *stream)
{
    return stream->heard_ms;
}

uint64_t stream_n_records(const struct stream *stream)
{
    uint64_t counts[VALIDATORS_MAX];

    for (uint32_t i = 0; i < stream->tally.n; i++)
        counts[i] = stream->witnesses[i].page.n_records;
    return stream_rank(counts, stream->tally.n, stream->tally.needed);
}

uint64_t stream_n_records_in_eras(const struct stream *stream)
{
    uint64_t counts[VALIDATORS_MAX];

    for (uint32_t i = 0; i < stream->tally.n; i++)
        counts[i] = stream->witnesses[i].is_set_aside ? 0 : stream->witnesses[i].page.n_records;
    return stream_rank(counts, stream->tally.n, stream->tally.needed);
}

bool stream_is_at_tip(const struct stream *stream)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        n += witness->reply != nullptr && witness->page.n_records <= stream->tally.next;
    }
    return n >= stream->tally.needed && stream_n_records(stream) <= stream->tally.next;
}

static uint32_t count_refusals(const struct stream *stream, enum apm_err err)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < stream->tally.n; i++)
        n += stream->witnesses[i].refusal == err;
    return n;
}

/* One of f + 1 that refuse alike. nullptr: there are not so many. */
static const struct stream_witness *find_refuser(const struct stream *stream)
{
    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        if (witness->refusal != APM_OK &&
            count_refusals(stream, witness->refusal) >= stream->tally.needed)
            return witness;
    }
    return nullptr;
}

static uint32_t count_answering(const struct stream *stream, uint64_t now_ms)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        n += witness->reply != nullptr && !peer_set_has(stream->fanout.failing, i) &&
             (now_ms < witness->page_ms + LIAR_PAUSE_MS + STREAM_OVERDUE_MS ||
              stream_tally_is_waiting(&stream->tally, i));
    }
    return n;
}

/* f + 1 have pruned the records below this one. */
static uint64_t confirmed_floor(const struct stream *stream)
{
    uint64_t floors[VALIDATORS_MAX];

    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        floors[i] = witness->refusal == APM_ERR_PRUNED ? witness->first_seq : 0;
    }
    return stream_rank(floors, stream->tally.n, stream->tally.needed);
}

uint64_t stream_floor_revision(const struct stream *stream)
{
    uint64_t revisions[VALIDATORS_MAX];

    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        revisions[i] = witness->refusal == APM_ERR_PRUNED ? witness->first_revision : 0;
    }
    return stream_rank(revisions, stream->tally.n, stream->tally.needed);
}

enum apm_err stream_refusal(const struct stream *stream, uint64_t now_ms, uint64_t *ret_first_seq)
{
    const struct stream_tally *tally = &stream->tally;
    const struct stream_witness *refuser = find_refuser(stream);

    if (refuser == nullptr || stream->refused_ms == 0)
        return APM_OK;
    bool is_certain = count_refusals(stream, APM_OK) < tally->needed &&
                      (stream->heard_ms == 0 || refuser->refusal == APM_ERR_PRUNED);
    uint64_t since_ms =
        stream->heard_ms > stream->refused_ms ? stream->heard_ms : stream->refused_ms;
    if (!is_certain && now_ms < since_ms + REFUSED_MS + peers_of(stream)->allowance_ms)
        return APM_OK;
    *ret_first_seq = confirmed_floor(stream);
    return refuser->refusal;
}

void stream_explain(const struct stream *stream, uint64_t next,
                    struct apm2_error_detail *ret_detail)
{
    const struct stream_witness *refuser = find_refuser(stream);
    uint32_t n_answering = count_answering(stream, io_now_ms());
    char text[sizeof(ret_detail->text)];

    if (refuser != nullptr && refuser->refusal == APM_ERR_PRUNED &&
        next >= confirmed_floor(stream)) {
        (void)apm2_fail(ret_detail, APM_ERR_TIMED_OUT,
                        "it has waited behind another watch, whose records are pruned");
    } else if (refuser != nullptr) {
        (void)apm2_fail(ret_detail, refuser->refusal,
                        refuser->refusal == APM_ERR_PRUNED ? nullptr : refuser->refusal_text);
    } else if (n_answering >= stream->tally.needed) {
        (void)apm2_fail(ret_detail, APM_ERR_NOT_CURRENT,
                        "the validators that answer disagree, are behind, or hear no quorum");
    } else if (stream->tally.needed == 1) {
        peer_table_fail(peers_of(stream), APM_ERR_UNREACHABLE, "the node does not answer",
                        ret_detail);
    } else {
        (void)snprintf(text, sizeof(text), "%u validators have to confirm a watch, and %u answer",
                       stream->tally.needed, n_answering);
        peer_table_fail(peers_of(stream), APM_ERR_UNREACHABLE, text, ret_detail);
    }
}

/* ---- answers ---- */

static void ask_all(struct stream *stream, uint64_t now_ms)
{
    stream->asks_all_until_ms = now_ms + ASKS_ALL_MS;
}

static void doubt(struct stream *stream, uint32_t peer, uint64_t now_ms)
{
    peer_table_doubt(engine_peers(stream->owner->engine), peer);
    fanout_cancel(&stream->fanout, peer_bit(peer));
    stream->witnesses[peer].ask_ms = now_ms + LIAR_PAUSE_MS;
    ask_all(stream, now_ms);
}

static void count_page(struct stream *stream, uint32_t peer, uint64_t now_ms)
{
    struct stream_witness *witness = &stream->witnesses[peer];
    const struct eras eras = stream_witness_eras(witness);

    witness->is_set_aside = !eras_eq(&eras, &stream->eras);
    if (!witness->is_set_aside)
        stream_tally_hear(&stream->tally, peer, witness->page_from, &witness->page);
    bool has_helped = !witness->is_set_aside && witness->page.end > witness->page_from;
    witness->ask_ms = has_helped || stream->eras.n == 0 ? 0 : witness->asked_ms + IDLE_PAUSE_MS;
    if (witness->page.age_ms > STALE_MS)
        ask_all(stream, now_ms);
}

static bool is_newer_and_agreed(const struct stream *stream, const struct stream_witness *speaker)
{
    uint32_t n_alike = 0;

    if (!speaker->is_set_aside)
        return false;
    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        n_alike += witness->is_set_aside && span_eq(witness->page.eras, speaker->page.eras);
    }
    const struct eras eras = stream_witness_eras(speaker);
    return n_alike >= stream->tally.needed &&
           (stream->eras.n == 0 || eras_are_newer(&eras, &stream->eras));
}

/* What was said about the former eras and is not confirmed yet may have been cut. */
static bool follow_eras(struct stream *stream, uint64_t now_ms)
{
    struct stream_tally *tally = &stream->tally;
    uint32_t speaker = 0;

    while (speaker < tally->n && !is_newer_and_agreed(stream, &stream->witnesses[speaker]))
        speaker++;
    if (speaker == tally->n)
        return false;
    stream->eras = stream_witness_eras(&stream->witnesses[speaker]);
    stream_tally_begin(tally, tally->n, tally->needed, tally->next);
    for (uint32_t i = 0; i < tally->n; i++) {
        if (!stream->witnesses[i].is_set_aside)
            continue;
        fanout_cancel(&stream->fanout, peer_bit(i));
        count_page(stream, i, now_ms);
    }
    return true;
}

static void note_heard(struct stream *stream)
{
    uint64_t times_ms[VALIDATORS_MAX];

    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        bool is_complete = !witness->is_set_aside && witness->page.age_ms <= STALE_MS &&
                           !stream_tally_is_waiting(&stream->tally, i);
        times_ms[i] = is_complete ? witness->page_ms : 0;
    }
    uint64_t heard_ms = stream_rank(times_ms, stream->tally.n, stream->tally.needed);
    if (heard_ms > stream->heard_ms)
        stream->heard_ms = heard_ms;
}

/* While the engine's first node is no validator any more, one more has to agree. Only requests that
 * the node owes would make the engine turn away from it. */
static void leave_former_validator(const struct stream *stream)
{
    struct engine *engine = stream->owner->engine;

    engine->failover.is_failing |=
        stream->tally.needed > agreement_needed(engine->cluster->newest->members.n);
}

/* A denial counts only once the node has been told the prefix. */
static bool is_asked_for_prefix(struct stream *stream, struct stream_witness *witness)
{
    if (witness->refusal != APM_ERR_DENIED || witness->question.within.size > 0 ||
        stream->within[0] == 0)
        return false;
    stream->tells_within = true;
    witness->refusal = APM_OK;
    return true;
}

static enum fanout_verdict hear(struct fanout *fanout, uint32_t peer, struct request **reply,
                                uint64_t now_ms)
{
    struct stream *stream = OWNER_OF(fanout, struct stream, fanout);
    struct stream_witness *witness = &stream->witnesses[peer];
    enum witness_news news = stream_witness_hear(witness, *reply, now_ms);

    if (news == WITNESS_PAGE)
        count_page(stream, peer, now_ms);
    else if (news == WITNESS_NONSENSE)
        doubt(stream, peer, now_ms);
    else if (is_asked_for_prefix(stream, &stream->witnesses[peer]))
        return FANOUT_HEARD;
    return news == WITNESS_REFUSAL ? FANOUT_RETRY : FANOUT_HEARD;
}

bool stream_hear(struct stream *stream, uint64_t now_ms)
{
    fanout_collect(&stream->fanout, now_ms);
    if ((stream->fanout.failing | peer_table_where(peers_of(stream), link_is_failing)) != 0) {
        ask_all(stream, now_ms);
        leave_former_validator(stream);
    }
    for (uint32_t i = 0; i < stream->tally.n; i++)
        if (peer_set_has(stream->fanout.silent | stream->fanout.unsent, i))
            stream->witnesses[i].refusal = APM_OK;
    if (find_refuser(stream) == nullptr)
        stream->refused_ms = 0;
    else if (stream->refused_ms == 0)
        stream->refused_ms = now_ms;
    return follow_eras(stream, now_ms);
}

bool stream_next(struct stream *stream, struct span *ret_item)
{
    struct stream_tally *tally = &stream->tally;
    uint64_t before = tally->next;
    bool has_item = stream_tally_next(tally, ret_item);

    if (tally->next > before) {
        stream->heard_ms = io_now_ms();
        body_wait_end(&stream->body_wait, stream->heard_ms);
    }
    for (uint32_t i = 0; tally->contradictors != 0 && i < tally->n; i++)
        if ((tally->contradictors >> i & 1) != 0)
            doubt(stream, i, io_now_ms());
    tally->contradictors = 0;
    if (!has_item)
        note_heard(stream);
    return has_item;
}

/* ---- questions ---- */

static struct fanout_query query(struct fanout *fanout, uint32_t peer)
{
    struct stream *stream = OWNER_OF(fanout, struct stream, fanout);
    struct stream_witness *witness = &stream->witnesses[peer];
    bool may_wait = !stream->is_hurried && witness->reply != nullptr && stream->eras.n > 0;
    /* A node that is a block behind would answer a hurried question with nothing. */
    bool wakes = stream->is_hurried && stream->eras.n > 0;
    struct wire_stream_request request = {
        .flags = READ_STANDARD_FLAGS | READ_SIGNERS,
        .space = span_of(stream->space, strlen(stream->space)),
        .kind = stream->kind,
        .from = stream_tally_from(&stream->tally, peer),
        .wait_ms = may_wait ? STREAM_WAIT_MS : (wakes ? IDLE_PAUSE_MS : 0),
        .id = stream->id,
        .filter = span_of(stream->filter_bytes, stream->filter_size),
    };

    if (wakes)
        request.flags |= READ_WAKES;
    if (stream->filter.has_prefixes && !stream->filter.has_other_prefixes)
        request.flags |= READ_FOLDERS;
    if (peer != stream->sender && request.from >= stream->all_send_below)
        request.flags |= READ_WITNESS;
    witness->question = (struct typed_read){.is_stream = true, .stream = request};
    if (stream->tells_within)
        witness->question.within = span_of(stream->within, strlen(stream->within));
    witness->asked_ms = io_now_ms();
    return (struct fanout_query){"stream", nullptr, may_wait ? STREAM_WAIT_MS : 0,
                                 &witness->question};
}

/* False: the sender is in trouble, or has told something else about the next position. */
static bool may_body_come(const struct stream *stream)
{
    const struct peer_table *peers = peers_of(stream);
    const uint64_t troubled = stream->fanout.failing | peer_table_where(peers, link_is_failing) |
                              peer_table_doubted(peers);

    return !peer_set_has(troubled, stream->sender) &&
           stream_tally_from(&stream->tally, stream->sender) == stream->tally.next;
}

/* All that vouch for the item are asked for it. One of them is honest, so one retry is enough. A
 * large item is asked of one at a time, because the line may be narrow. */
static void fetch_missing_body(struct stream *stream, uint64_t now_ms)
{
    const struct stream_missing missing = stream_tally_missing(&stream->tally);

    if (missing.vouchers == 0)
        return;
    if ((fanout_travelling(&stream->fanout) & ~peer_table_doubted(peers_of(stream)) &
         stream_witnesses_owing(stream->witnesses, stream->tally.n, stream->tally.next)) != 0) {
        stream->body_wait.is_waiting = false; /* this time is the line's, and not the sender's */
        task_at(stream->owner, now_ms + LINK_TRANSFER_POLL_MS);
        return;
    }
    const uint64_t due_ms =
        body_wait_begin(&stream->body_wait, missing.size, now_ms) + peers_of(stream)->distance_ms;
    if (now_ms < due_ms && may_body_come(stream)) {
        task_at(stream->owner, min_u64(due_ms, now_ms + LINK_TRANSFER_POLL_MS));
        return;
    }
    const bool is_large = missing.size >= LARGE_COPY_BYTES_MIN ||
                          link_is_transferring(peers_of(stream)->by_peer[stream->sender]);
    peer_table_demote(peers_of(stream), peer_bit(stream->sender));
    choose_sender(stream, missing.vouchers);
    if (!is_large)
        stream->all_send_below = stream->tally.next + 1;
    const uint64_t asked = is_large ? peer_bit(stream->sender) : missing.vouchers;
    stream_tally_forget(&stream->tally, asked);
    fanout_call(&stream->fanout, asked, now_ms);
}

/* 2f + 1 peers, among them the sender. */
static uint64_t usual_peers(const struct stream *stream)
{
    const uint64_t usual = peer_table_usual(peers_of(stream));

    return peer_table_fill(peers_of(stream), peer_bit(stream->sender), usual,
                           peer_set_count(usual));
}

/* A node that is ahead of the others, or names other eras, has nothing to add for the moment. */
static uint64_t ask_ms(const struct stream *stream, uint32_t peer)
{
    const struct stream_witness *witness = &stream->witnesses[peer];
    bool is_ahead = stream_tally_from(&stream->tally, peer) > stream->tally.next;
    uint64_t at_ms = 0;

    if (stream_tally_is_waiting(&stream->tally, peer))
        return CLOCK_NEVER;
    if (is_ahead || witness->is_set_aside)
        at_ms = witness->asked_ms +
                (is_ahead && witness->page.items.n > 0 ? SHORT_PAUSE_MS : IDLE_PAUSE_MS);
    return at_ms > witness->ask_ms ? at_ms : witness->ask_ms;
}

/* The validator that could settle a difference may be one that is not asked. It may also be one
 * whose unconfirmed page is older than a leap, of which it could tell by now. */
static void widen_if_stuck(struct stream *stream, uint64_t now_ms)
{
    bool do_eras_differ = false;
    uint64_t overdue = 0;

    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct stream_witness *witness = &stream->witnesses[i];
        do_eras_differ |= witness->is_set_aside && stream->eras.n > 0;
        if (!stream_tally_is_waiting(&stream->tally, i))
            continue;
        if (now_ms >= witness->page_ms + UNCONFIRMED_MS + peers_of(stream)->distance_ms)
            overdue |= peer_bit(i);
        else
            task_at(stream->owner,
                    witness->page_ms + UNCONFIRMED_MS + peers_of(stream)->distance_ms);
    }
    if (do_eras_differ || (overdue != 0 && fanout_travelling(&stream->fanout) == 0))
        ask_all(stream, now_ms);
    if (do_eras_differ)
        stream_tally_forget(&stream->tally, overdue);
}

void stream_ask(struct stream *stream, bool is_hurried, uint64_t now_ms)
{
    fetch_missing_body(stream, now_ms);
    widen_if_stuck(stream, now_ms);
    uint64_t asked = now_ms < stream->asks_all_until_ms ? UINT64_MAX : usual_peers(stream);

    stream->is_hurried = is_hurried;
    for (uint32_t i = 0; i < stream->tally.n; i++) {
        const struct fanout_peer *peer = &stream->fanout.peers[i];
        /* A new query of the same stream replaces the one that waits at the node. */
        if (is_hurried && peer->request != nullptr && peer->hold_ms > 0 &&
            !peer_set_has(fanout_travelling(&stream->fanout), i))
            fanout_cancel(&stream->fanout, peer_bit(i));
        if (!peer_set_has(asked, i) || peer->request != nullptr)
            continue;
        if (now_ms >= ask_ms(stream, i))
            fanout_call(&stream->fanout, peer_bit(i), now_ms);
        else
            task_at(stream->owner, ask_ms(stream, i));
    }
    fanout_send(&stream->fanout, now_ms);
    task_at(stream->owner, now_ms + STREAM_OVERDUE_MS);
}

struct stream *stream_new(struct task *owner, const char *space, enum stream_kind kind)
{
    static const struct fanout_rules rules = {RETRY_SILENCE_MS, take_peers, query, hear};
    struct stream *stream = mem_new(1, sizeof(*stream));

    stream->owner = owner;
    stream->space = space;
    stream->kind = kind;
    stream->id = ++watches_of(owner->engine)->last_stream_id;
    stream->fanout = (struct fanout){.owner = owner, .rules = &rules};
    fanout_collect(&stream->fanout, io_now_ms());
    return stream;
}
