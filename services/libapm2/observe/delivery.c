#include "services/libapm2/observe/delivery.h"

#include <sodium.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"
#include "services/libapm2/base/failure.h"
#include "services/libapm2/observe/restamp.h"

/* Of one engine. Others wait their turn, so that a burst is not taken for a slow node. */
constexpr unsigned UNDER_WAY_MAX = 64;
#define UNDER_WAY_BYTES_MAX (2u * MIB)
/* For a node to check and store a large report, and for a proxy that hides the upload's progress.
 */
constexpr unsigned BYTES_PER_MS = 500;

struct reporter {
    uint64_t writer, next_stamp;
    uint32_t n_under_way;
    size_t bytes_under_way;
    struct list waiting; /* of task_link */
};

static struct reporter *reporter_of(struct engine *engine)
{
    static const struct engine_part part = {.size = sizeof(struct reporter)};

    return engine_part(engine, &part);
}

/* Stamps rise, so that a program's writes keep their order. If they have run too far ahead of the
 * clock, they fall back to it under a new writer, because nodes trust one writer's order. */
static uint64_t take_stamps(struct reporter *reporter, uint32_t n_items)
{
    const uint64_t now_ms = io_wall_ms(), last_ms = feed_hlc_ms(reporter->next_stamp);
    const bool falls_back = last_ms >= now_ms + REPORT_AHEAD_MAX_MS;
    const uint64_t stamp =
        last_ms >= now_ms && !falls_back ? reporter->next_stamp : feed_hlc(now_ms, 0);

    if (reporter->writer == 0 || falls_back)
        io_random(&reporter->writer, sizeof(reporter->writer));
    reporter->next_stamp = stamp + n_items;
    return stamp;
}

void delivery_raise_stamp(struct delivery *self, struct engine *engine, uint64_t stamp)
{
    struct reporter *reporter = reporter_of(engine);

    self->report.stamp = max_u64(stamp, take_stamps(reporter, self->report.items.n));
    reporter->next_stamp = self->report.stamp + self->report.items.n;
}

static void wake_next(const struct reporter *reporter)
{
    if (reporter->waiting.first != nullptr)
        task_soon(OWNER_OF(reporter->waiting.first, struct task_link, link)->task);
}

static bool take_turn(struct reporter *reporter, struct delivery *self)
{
    if (self->is_under_way)
        return true;
    if (reporter->waiting.first != &self->turn.link || reporter->n_under_way == UNDER_WAY_MAX ||
        reporter->bytes_under_way >= UNDER_WAY_BYTES_MAX)
        return false;
    list_remove(&self->turn.link);
    self->is_under_way = true;
    reporter->n_under_way++;
    reporter->bytes_under_way += self->bytes.size;
    wake_next(reporter);
    return true;
}

void delivery_release(struct delivery *self)
{
    if (self->turn.task == nullptr)
        return;
    struct reporter *reporter = reporter_of(self->turn.task->engine);
    list_remove(&self->turn.link);
    reporter->n_under_way -= self->is_under_way;
    reporter->bytes_under_way -= self->is_under_way ? self->bytes.size : 0;
    wake_next(reporter);
    gather_release(&self->gather);
    buf_release(&self->bytes);
    *self = (struct delivery){.copies = 0};
}

/* With the engine's present key. */
static bool sign(struct delivery *self, struct apm2_error_detail *why)
{
    const struct engine *engine = self->turn.task->engine;
    uint8_t statement[REPORT_STATEMENT_BYTES];
    struct buf old = self->bytes;
    struct sig signature;

    self->report.actor = engine->key.key.pair.public_key;
    buf_init(&self->bytes, old.max);
    buf_grow(&self->bytes, wire_encode(WIRE_signed_report, &self->report,
                                       buf_reserve(&self->bytes, old.size + KIB), old.size + KIB));
    buf_release(&old);
    MUST(wire_decode_as(WIRE_signed_report, buf_span(&self->bytes), &self->report) == WIRE_OK);
    const struct hash id = report_id(buf_span(&self->bytes));
    report_statement(&engine->cluster->genesis->chain, &id, statement);
    gather_release(&self->gather);
    if (!key_sign(&engine->key.key, span_of(statement, sizeof(statement)), &signature, why))
        return false;
    memcpy(self->bytes.data + self->bytes.size - sizeof(signature), &signature, sizeof(signature));
    self->gather.report = buf_span(&self->bytes);
    self->gather.hold_ms =
        self->bytes.size >= GATHER_SMALL_BYTES ? self->bytes.size / BYTES_PER_MS : 0;
    return true;
}

/* A removal counts only while f + 1 of its copies exist, and f nodes may lie or leave the cluster.
 * With n - f copies, it also meets every write that has f + 1. */
static uint32_t n_required(const struct delivery *self)
{
    const struct fanout *fanout = &self->gather.fanout;

    if (self->copies == 0)
        return self->removes && fanout->n_peers > 0 ? fanout->n_peers - faulty_max(fanout->n_peers)
                                                    : fanout->n_needed;
    return self->removes && self->copies < fanout->n_needed ? fanout->n_needed : self->copies;
}

static bool may_be_stored(const struct delivery *self)
{
    const struct gather *gather = &self->gather;

    return (gather->answered | gather->unsure) != 0 || gather->was_renumbered ||
           self->has_earlier_copy;
}

void delivery_explain(const struct delivery *self, struct apm2_error_detail *ret_detail)
{
    const struct gather *gather = &self->gather;
    struct error_detail text;

    if (!self->is_under_way) {
        (void)apm2_fail(ret_detail, APM_ERR_BUSY, BACKLOG_TEXT);
        return;
    }
    (void)gather_explain(gather, ret_detail);
    if (gather->report.size == 0 || !may_be_stored(self))
        return;
    (void)explain(&text, APM_OK,
                  "%u of the %u nodes needed have confirmed the report, which may still count: %s",
                  peer_set_count(gather->answered), n_required(self), ret_detail->text);
    (void)apm2_fail(ret_detail, APM_ERR_UNDECIDED, text.text);
}

static uint64_t highest_of(const struct gather *gather, const char *name)
{
    uint64_t highest = 0;

    for (uint64_t left = gather->answered; left != 0; left &= left - 1)
        highest = max_u64(highest, json_u64(gather->peers[peer_set_first(left)].answer, name));
    return highest;
}

json_t *delivery_result(const struct delivery *self)
{
    const struct gather *gather = &self->gather;
    const json_t *first = gather->peers[peer_set_first(gather->answered)].answer;
    struct hash feed = {{0}};

    (void)json_field_hex(first, "feed", sizeof(feed), &feed);
    return json_pack("{s:i, s:I, s:o, s:I, s:I, s:I}", "nodes", peer_set_count(gather->answered),
                     "time_ms", (json_int_t)feed_hlc_ms(self->report.stamp), "feed",
                     json_of_hex(&feed, sizeof(feed)), "seq", (json_int_t)json_u64(first, "seq"),
                     "late", (json_int_t)highest_of(gather, "late"), "newer",
                     (json_int_t)highest_of(gather, "newer"));
}

/* ---- later stamps ---- */

static struct restamp_facts restamp_facts_of(const struct delivery *self)
{
    return (struct restamp_facts){.n_needed = self->gather.fanout.n_needed,
                                  .n_required = n_required(self),
                                  .n_restamps = self->n_restamps,
                                  .n_items = self->report.items.n,
                                  .counts_repeats = self->counts_repeats,
                                  .may_be_somewhere = may_be_stored(self)};
}

static struct restamp_facts refusals_of_stamp(const struct delivery *self)
{
    struct restamp_facts facts = restamp_facts_of(self);

    for (uint64_t left = self->gather.refused; left != 0; left &= left - 1) {
        const struct refusal refusal = refusal_in(&self->gather.peers[peer_set_first(left)].why);
        if (refusal.kind == REFUSAL_EARLY_STAMP)
            facts.words[facts.n++].least_stamp = refusal.least_stamp;
    }
    return facts;
}

static enum delivery_state restamp(struct delivery *self, uint64_t stamp,
                                   struct apm2_error_detail *why)
{
    self->has_earlier_copy = may_be_stored(self);
    self->n_restamps++;
    delivery_raise_stamp(self, self->turn.task->engine, stamp);
    if (!sign(self, why))
        return DELIVERY_REFUSED;
    task_soon(self->turn.task);
    return DELIVERY_OPEN;
}

static enum delivery_state finish(struct delivery *self, struct apm2_error_detail *why)
{
    if (!self->removes_all)
        return DELIVERY_STORED;
    struct restamp_facts facts = restamp_facts_of(self);
    for (uint64_t left = self->gather.answered; left != 0; left &= left - 1) {
        const json_t *answer = self->gather.peers[peer_set_first(left)].answer;
        facts.words[facts.n++] = (struct restamp_word){
            json_u64(answer, "least_stamp"), feed_hlc(json_u64(answer, "clock_ms") + 1, 0)};
    }
    const uint64_t stamp = restamp_after_removal(&facts);
    return stamp > self->report.stamp ? restamp(self, stamp, why) : DELIVERY_STORED;
}

/* ---- the outcome ---- */

static enum delivery_state give_up(const struct delivery *self, struct apm2_error_detail *why)
{
    delivery_explain(self, why);
    return DELIVERY_REFUSED;
}

static enum delivery_state decide(struct delivery *self, bool is_last, uint64_t now_ms,
                                  struct apm2_error_detail *why)
{
    struct gather *gather = &self->gather;
    const uint32_t n_refusals = gather->refused != 0 ? gather_explain(gather, why) : 0;
    const bool is_sure = n_refusals >= gather->fanout.n_needed;
    /* A node that answers BUSY can be reached, and will take the report in its turn. */
    const bool waits = !is_last && !is_sure && gather_has_busy_node(gather, now_ms);
    uint64_t stamp = 0;

    if (is_sure && refusal_in(why).err == APM_ERR_ALREADY_SET)
        return DELIVERY_REFUSED;
    if (peer_set_count(gather->answered) >= n_required(self))
        return finish(self, why);
    const struct restamp_facts facts = refusals_of_stamp(self);
    const enum restamp_move move = waits ? RESTAMP_WAIT : restamp_after_refusals(&facts, &stamp);
    if (move != RESTAMP_WAIT)
        return move == RESTAMP_SIGN ? restamp(self, stamp, why) : give_up(self, why);
    if (waits || gather->answered != 0 || (!is_sure && (n_refusals == 0 || gather->unsure != 0))) {
        /* Those that have refused may have lagged. */
        fanout_call(&gather->fanout, gather->refused, now_ms + RETRY_PATIENCE_MS / 10);
        fanout_send(&gather->fanout, now_ms);
        return DELIVERY_OPEN;
    }
    if (self->has_earlier_copy)
        return give_up(self, why);
    if (gather->unsure != 0 ||
        key_eq(&self->report.actor, &self->turn.task->engine->key.key.pair.public_key))
        return DELIVERY_REFUSED;
    if (!sign(self, why)) /* the key was rotated, and no node has the first copy */
        return DELIVERY_REFUSED;
    task_soon(self->turn.task);
    return DELIVERY_OPEN;
}

/* While the first nodes only refuse the stamp, no other is asked: it might store the report, whose
 * additions could then not be signed again. */
static uint32_t n_awaited(const struct delivery *self)
{
    const uint32_t n = n_required(self);

    if (self->gather.refused == 0 || self->gather.answered != 0 || self->n_restamps > 0)
        return n;
    return n - (uint32_t)min_u64(n, refusals_of_stamp(self).n);
}

enum delivery_state delivery_step(struct delivery *self, bool is_last, uint64_t now_ms,
                                  struct apm2_error_detail *ret_refusal)
{
    struct engine *engine = self->turn.task->engine;
    struct gather *gather = &self->gather;

    if (!take_turn(reporter_of(engine), self))
        return DELIVERY_OPEN;
    if (gather->report.size == 0 && !sign(self, ret_refusal))
        return DELIVERY_REFUSED;
    gather_collect(gather, now_ms);
    if (self->copies > gather->fanout.n_peers) {
        (void)apm2_fail(ret_refusal, APM_ERR_BAD_INPUT, "copies: the cluster has fewer validators");
        return DELIVERY_REFUSED;
    }
    return gather_gather(gather, n_awaited(self), now_ms) || is_last
               ? decide(self, is_last, now_ms, ret_refusal)
               : DELIVERY_OPEN;
}

bool delivery_prepare(struct engine *engine, const struct apm2_report *report,
                      const struct built_report *built, struct delivery *ret_delivery,
                      struct apm2_error_detail *ret_detail)
{
    struct reporter *reporter = reporter_of(engine);
    struct buf bytes;

    const uint64_t stamp = take_stamps(reporter, built->n);
    struct wire_signed_report head = {.writer = reporter->writer, .stamp = stamp};
    if (report->before_ms != 0 && report->before_ms <= feed_hlc_ms(head.stamp))
        head.stamp = feed_hlc(report->before_ms, 0) - built->n;
    if (!report_assemble(report, built, head, &bytes, ret_detail)) {
        buf_release(&bytes);
        return false;
    }
    *ret_delivery =
        (struct delivery){.removes = built->removes,
                          .counts_repeats = built->has_amounts && report->request_id == nullptr,
                          .removes_all = !built->writes && report->before_ms == 0,
                          .bytes = bytes,
                          .copies = report->copies};
    MUST(wire_decode_as(WIRE_signed_report, buf_span(&bytes), &ret_delivery->report) == WIRE_OK);
    return true;
}

void delivery_begin(struct delivery *self, struct task *owner)
{
    self->turn.task = owner;
    gather_begin(&self->gather, owner);
    list_append(&reporter_of(owner->engine)->waiting, &self->turn.link);
}
