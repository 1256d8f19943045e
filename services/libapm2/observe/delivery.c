#include "services/libapm2/observe/delivery.h"

#include <sodium.h>

#include "common/platform/json/json_field.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/libapm2/base/failure.h"

/* Of one engine. Others wait their turn, so that a burst is not taken for a slow node. */
constexpr unsigned UNDER_WAY_MAX = 64;
#define UNDER_WAY_BYTES_MAX (2u * MIB)
/* The slowest link on which a large report is not sent twice. */
constexpr unsigned BYTES_PER_MS = 100;
#define SMALL_BYTES_MAX (16u * KIB)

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
    canvass_release(&self->canvass);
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
    canvass_release(&self->canvass);
    if (!key_sign(&engine->key.key, span_of(statement, sizeof(statement)), &signature, why))
        return false;
    memcpy(self->bytes.data + self->bytes.size - sizeof(signature), &signature, sizeof(signature));
    self->canvass.report = buf_span(&self->bytes);
    self->canvass.hold_ms =
        self->bytes.size > SMALL_BYTES_MAX ? self->bytes.size / BYTES_PER_MS : 0;
    return true;
}

static uint32_t n_required(const struct delivery *self)
{
    const uint32_t least = self->removes ? self->canvass.fanout.n_needed : 1;

    return self->copies > least ? self->copies : least;
}

void delivery_explain(const struct delivery *self, struct apm2_error_detail *ret_detail)
{
    const struct canvass *canvass = &self->canvass;
    struct error_detail text;

    if (!self->is_under_way) {
        (void)apm2_fail(ret_detail, APM_ERR_BUSY, BACKLOG_TEXT);
        return;
    }
    (void)canvass_explain(canvass, ret_detail);
    if (canvass->report.size == 0 ||
        ((canvass->answered | canvass->unsure) == 0 && !canvass->was_reseated))
        return;
    (void)explain(&text, APM_OK,
                  "%u of the %u nodes needed have confirmed the report, which may still count: %s",
                  seats_count(canvass->answered), n_required(self), ret_detail->text);
    (void)apm2_fail(ret_detail, APM_ERR_UNDECIDED, text.text);
}

static uint64_t highest_of(const struct canvass *canvass, const char *name)
{
    uint64_t highest = 0;

    for (uint64_t left = canvass->answered; left != 0; left &= left - 1)
        highest = max_u64(highest, json_u64(canvass->seats[seats_first(left)].answer, name));
    return highest;
}

json_t *delivery_result(const struct delivery *self)
{
    const struct canvass *canvass = &self->canvass;
    const json_t *first = canvass->seats[seats_first(canvass->answered)].answer;
    struct hash feed = {{0}};

    (void)json_field_hex(first, "feed", sizeof(feed), &feed);
    return json_pack("{s:i, s:I, s:o, s:I, s:I, s:I}", "nodes", seats_count(canvass->answered),
                     "time_ms", (json_int_t)feed_hlc_ms(self->report.stamp), "feed",
                     json_of_hex(&feed, sizeof(feed)), "seq", (json_int_t)json_u64(first, "seq"),
                     "late", (json_int_t)highest_of(canvass, "late"), "newer",
                     (json_int_t)highest_of(canvass, "newer"));
}

/* An older node takes a report for a malformed frame. A query makes the nodes tell their epochs. */
static enum delivery_state await_rules(struct delivery *self, uint64_t now_ms,
                                       struct apm2_error_detail *why)
{
    struct canvass *canvass = &self->canvass;

    if (canvass->args == nullptr)
        canvass->args = json_pack("{s:s, s:s%, s:i}", "op", "late", "namespace",
                                  self->report.space.data, self->report.space.size, "limit", 1);
    if (!canvass_gather(canvass, canvass->fanout.n_needed, now_ms) ||
        (canvass->answered | canvass->refused) == 0)
        return DELIVERY_OPEN;
    (void)apm2_fail(why, APM_ERR_REJECTED,
                    self->subtracts ? "a count can go down only under version 5 of the rules: see "
                                      "`apm2 consensus status` and docs/upgrade.md"
                                    : REPORT_RULES_TEXT);
    return DELIVERY_REFUSED;
}

/* A node that answers BUSY can be reached, and will take the report in its turn. */
static bool is_slowed_down(const struct delivery *self, uint64_t now_ms)
{
    const struct canvass *canvass = &self->canvass;
    const uint32_t n_wanted = self->copies > 0 ? n_required(self) : canvass->fanout.n_needed;

    return seats_count(canvass->answered) < n_wanted && canvass_has_busy_node(canvass, now_ms);
}

static enum delivery_state decide(struct delivery *self, bool is_last, uint64_t now_ms,
                                  struct apm2_error_detail *why)
{
    struct canvass *canvass = &self->canvass;
    const uint32_t n_refusals = canvass->refused != 0 ? canvass_explain(canvass, why) : 0;
    const bool is_sure = n_refusals >= canvass->fanout.n_needed;
    const bool waits = !is_last && !is_sure && is_slowed_down(self, now_ms);

    if (is_sure && refusal_in(why).err == APM_ERR_ALREADY_SET)
        return DELIVERY_REFUSED;
    if (!waits && seats_count(canvass->answered) >= n_required(self))
        return DELIVERY_STORED;
    if (waits || canvass->answered != 0 ||
        (!is_sure && (n_refusals == 0 || canvass->unsure != 0))) {
        /* Those that have refused may have lagged. */
        fanout_call(&canvass->fanout, canvass->refused, now_ms + RETRY_PATIENCE_MS / 10);
        fanout_send(&canvass->fanout, now_ms);
        return DELIVERY_OPEN;
    }
    if (canvass->unsure != 0 ||
        key_eq(&self->report.actor, &self->turn.task->engine->key.key.pair.public_key))
        return DELIVERY_REFUSED;
    if (!sign(self, why)) /* the key was rotated, and no node has the first copy */
        return DELIVERY_REFUSED;
    task_soon(self->turn.task);
    return DELIVERY_OPEN;
}

/* A removal needs f + 1 carriers for good, and f of those that confirm it may lie. */
enum delivery_state delivery_step(struct delivery *self, bool is_last, uint64_t now_ms,
                                  struct apm2_error_detail *ret_refusal)
{
    struct engine *engine = self->turn.task->engine;
    struct canvass *canvass = &self->canvass;
    const uint64_t rules = self->subtracts ? RULES_LAWFUL_MERGE : RULES_REPORTS;

    if (!take_turn(reporter_of(engine), self))
        return DELIVERY_OPEN;
    if (canvass->report.size == 0 && engine->cluster->newest->members.set.rules >= rules &&
        !sign(self, ret_refusal))
        return DELIVERY_REFUSED;
    canvass_collect(canvass, now_ms);
    if (canvass->report.size == 0)
        return await_rules(self, now_ms, ret_refusal);
    if (self->copies > canvass->fanout.n_seats) {
        (void)apm2_fail(ret_refusal, APM_ERR_BAD_INPUT, "copies: the cluster has fewer validators");
        return DELIVERY_REFUSED;
    }
    const uint32_t usual =
        self->removes ? 2 * canvass->fanout.n_needed - 1 : canvass->fanout.n_needed;
    return canvass_gather(canvass, self->copies > 0 ? n_required(self) : usual, now_ms) || is_last
               ? decide(self, is_last, now_ms, ret_refusal)
               : DELIVERY_OPEN;
}

/* Stamps rise, so that a program's writes keep their order, unless its clock was set back. */
static uint64_t take_stamps(struct reporter *reporter, uint32_t n_items)
{
    const uint64_t now_ms = io_wall_ms(), last_ms = feed_hlc_ms(reporter->next_stamp);
    const uint64_t stamp = last_ms >= now_ms && last_ms < now_ms + REPORT_AHEAD_MAX_MS
                               ? reporter->next_stamp
                               : feed_hlc(now_ms, 0);

    reporter->next_stamp = stamp + n_items;
    return stamp;
}

bool delivery_prepare(struct engine *engine, const struct apm2_report *report,
                      const struct built_report *built, struct delivery *ret_delivery,
                      struct apm2_error_detail *ret_detail)
{
    struct reporter *reporter = reporter_of(engine);
    struct buf bytes;

    if (reporter->writer == 0)
        io_random(&reporter->writer, sizeof(reporter->writer));
    struct wire_signed_report head = {.writer = reporter->writer,
                                      .stamp = take_stamps(reporter, built->n)};
    if (report->before_ms != 0 && report->before_ms <= feed_hlc_ms(head.stamp))
        head.stamp = feed_hlc(report->before_ms, 0) - built->n;
    if (!report_assemble(report, built, head, &bytes, ret_detail)) {
        buf_release(&bytes);
        return false;
    }
    *ret_delivery = (struct delivery){.removes = built->removes,
                                      .subtracts = built->subtracts,
                                      .bytes = bytes,
                                      .copies = report->copies};
    MUST(wire_decode_as(WIRE_signed_report, buf_span(&bytes), &ret_delivery->report) == WIRE_OK);
    return true;
}

void delivery_begin(struct delivery *self, struct task *owner)
{
    self->turn.task = owner;
    canvass_begin(&self->canvass, owner);
    list_append(&reporter_of(owner->engine)->waiting, &self->turn.link);
}
