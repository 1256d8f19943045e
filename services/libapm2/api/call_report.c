/* Calls that sign a report once, and hand the same bytes to several nodes. */
#include <sodium.h>
#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/observe/canvass.h"
#include "services/libapm2/observe/report_build.h"

/* Of one engine. Others wait their turn, so that a burst is not taken for a slow node. */
#define UNDER_WAY_MAX 64u
#define UNDER_WAY_BYTES_MAX (2u * MIB)
/* The slowest link on which a large report is not sent twice. */
#define BYTES_PER_MS 100u
#define SMALL_BYTES_MAX (16u * KIB)

struct reporter {
    uint64_t writer, next_stamp;
    uint32_t n_under_way;
    size_t bytes_under_way;
    struct list waiting; /* of task_link */
};

struct report_call {
    struct canvass canvass;
    struct task_link turn;
    bool is_under_way, removes;
    struct buf bytes;
    struct wire_signed_report report;
    uint32_t copies;
};

static struct reporter *reporter_of(struct engine *engine)
{
    static const struct engine_part part = {.size = sizeof(struct reporter)};

    return engine_part(engine, &part);
}

static void wake_next(const struct reporter *reporter)
{
    if (reporter->waiting.first != NULL)
        task_soon(OWNER_OF(reporter->waiting.first, struct task_link, link)->task);
}

static bool take_turn(struct reporter *reporter, struct report_call *self)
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

static void stop(struct apm2_call *call)
{
    struct reporter *reporter = reporter_of(call->task.engine);
    struct report_call *self = call->state;

    list_remove(&self->turn.link);
    reporter->n_under_way -= self->is_under_way;
    reporter->bytes_under_way -= self->is_under_way ? self->bytes.size : 0;
    wake_next(reporter);
    canvass_release(&self->canvass);
    buf_release(&self->bytes);
}

/* With the engine's present key. */
static void sign(struct apm2_call *call)
{
    struct report_call *self = call->state;
    const struct engine *engine = call->task.engine;
    uint8_t statement[REPORT_STATEMENT_BYTES];
    struct buf old = self->bytes;

    self->report.actor = engine->key.key.pair.public_key;
    buf_init(&self->bytes, old.max);
    buf_grow(&self->bytes, wire_encode(WIRE_signed_report, &self->report,
                                       buf_reserve(&self->bytes, old.size + KIB), old.size + KIB));
    buf_release(&old);
    MUST(wire_decode_as(WIRE_signed_report, buf_span(&self->bytes), &self->report) == WIRE_OK);
    const struct hash id = report_id(buf_span(&self->bytes));
    report_statement(&engine->cluster->genesis->chain, &id, statement);
    MUST(crypto_sign_detached(self->bytes.data + self->bytes.size - sizeof(struct sig), NULL,
                              statement, sizeof(statement), engine->key.key.pair.secret) == 0);
    canvass_release(&self->canvass);
    self->canvass.report = buf_span(&self->bytes);
    self->canvass.hold_ms =
        self->bytes.size > SMALL_BYTES_MAX ? self->bytes.size / BYTES_PER_MS : 0;
}

static uint32_t n_required(const struct report_call *self)
{
    const uint32_t least = self->removes ? self->canvass.fanout.n_needed : 1;

    return self->copies > least ? self->copies : least;
}

static void explain_report(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    const struct report_call *self = call->state;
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

static void succeed(struct apm2_call *call)
{
    const struct report_call *self = call->state;
    const struct canvass *canvass = &self->canvass;
    const json_t *first = canvass->seats[seats_first(canvass->answered)].answer;
    struct hash feed = {{0}};
    uint64_t n_late = 0;

    for (uint32_t i = 0; i < canvass->fanout.n_seats; i++)
        if (seats_have(canvass->answered, i) && json_u64(canvass->seats[i].answer, "late") > n_late)
            n_late = json_u64(canvass->seats[i].answer, "late");
    (void)json_field_hex(first, "feed", sizeof(feed), &feed);
    json_t *result = json_pack("{s:i, s:I, s:o, s:I, s:I}", "nodes", seats_count(canvass->answered),
                               "time_ms", (json_int_t)feed_hlc_ms(self->report.stamp), "feed",
                               json_of_hex(&feed, sizeof(feed)), "seq",
                               (json_int_t)json_u64(first, "seq"), "late", (json_int_t)n_late);
    call->json = json_dumps(result, JSON_COMPACT);
    json_decref(result);
    call_end(call, NULL);
}

/* An older node takes a report for a malformed frame. A query makes the nodes tell their epochs. */
static void await_rules(struct apm2_call *call, uint64_t now_ms)
{
    struct report_call *self = call->state;
    struct canvass *canvass = &self->canvass;
    struct apm2_error_detail why;

    if (canvass->args == NULL)
        canvass->args = json_pack("{s:s, s:s%, s:i}", "op", "late", "namespace",
                                  self->report.space.data, self->report.space.size, "limit", 1);
    if (!canvass_gather(canvass, canvass->fanout.n_needed, now_ms) ||
        (canvass->answered | canvass->refused) == 0)
        return;
    (void)apm2_fail(&why, APM_ERR_REJECTED, REPORT_RULES_TEXT);
    call_end(call, &why);
}

static void decide(struct apm2_call *call, uint64_t now_ms)
{
    struct report_call *self = call->state;
    struct canvass *canvass = &self->canvass;
    struct apm2_error_detail why;
    const uint32_t n_refusals = canvass->refused != 0 ? canvass_explain(canvass, &why) : 0;
    const bool is_sure = n_refusals >= canvass->fanout.n_needed;
    const bool is_second = is_sure && refusal_in(&why).err == APM_ERR_ALREADY_SET;

    if (!is_second && seats_count(canvass->answered) >= n_required(self)) {
        succeed(call);
    } else if (!is_second && (canvass->answered != 0 ||
                              (!is_sure && (n_refusals == 0 || canvass->unsure != 0)))) {
        fanout_call(&canvass->fanout, canvass->refused,
                    now_ms + RETRY_PATIENCE_MS / 10); /* they may have lagged */
        fanout_send(&canvass->fanout, now_ms);
    } else if (canvass->unsure == 0 && !is_second &&
               !key_eq(&self->report.actor, &call->task.engine->key.key.pair.public_key)) {
        sign(call); /* the key was rotated, and no node has the first copy */
        task_soon(&call->task);
    } else {
        call_end(call, &why);
    }
}

/* A removal needs f + 1 carriers for good, and f of those that confirm it may lie. */
static void step(struct apm2_call *call, uint64_t now_ms)
{
    struct report_call *self = call->state;
    struct canvass *canvass = &self->canvass;
    struct apm2_error_detail why;

    if (!take_turn(reporter_of(call->task.engine), self))
        return;
    if (canvass->report.size == 0 &&
        call->task.engine->cluster->newest->members.set.rules >= RULES_REPORTS)
        sign(call);
    canvass_collect(canvass, now_ms);
    const uint32_t usual =
        self->removes ? 2 * canvass->fanout.n_needed - 1 : canvass->fanout.n_needed;
    if (canvass->report.size == 0) {
        await_rules(call, now_ms);
    } else if (self->copies > canvass->fanout.n_seats) {
        (void)apm2_fail(&why, APM_ERR_BAD_INPUT, "copies: the cluster has fewer validators");
        call_end(call, &why);
    } else if (canvass_gather(canvass, self->copies > 0 ? n_required(self) : usual, now_ms) ||
               call_is_late(call, now_ms)) {
        decide(call, now_ms);
    }
}

/* Stamps rise, so that a program's writes keep their order, unless its clock was set back. */
static struct wire_signed_report next_head(const struct apm2_session *session, uint32_t n_items)
{
    struct reporter *reporter = reporter_of(session->engine);
    const uint64_t now_ms = io_wall_ms(), last_ms = feed_hlc_ms(reporter->next_stamp);
    const uint64_t stamp = last_ms >= now_ms && last_ms < now_ms + REPORT_AHEAD_MAX_MS
                               ? reporter->next_stamp
                               : feed_hlc(now_ms, 0);

    if (reporter->writer == 0)
        io_random(&reporter->writer, sizeof(reporter->writer));
    reporter->next_stamp = stamp + n_items;
    return (struct wire_signed_report){
        .space = log_text(session->space), .writer = reporter->writer, .stamp = stamp};
}

struct apm2_call *call_report(struct apm2_session *session, const struct apm2_report *report,
                              enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    static const struct call_kind kind = {.state_size = sizeof(struct report_call),
                                          .step = step,
                                          .explain = explain_report,
                                          .stop = stop};
    struct apm2_call *call = NULL;
    struct built_report built;
    struct buf bytes;

    if (!report_build(report, &built, ret_detail) || !session_enter(session, ret_detail)) {
        buf_release(&built.items);
        return NULL;
    }
    if (report_assemble(report, &built, next_head(session, built.n), &bytes, ret_detail)) {
        call = call_new(session, mode, &kind,
                        report->timeout_ms != 0 ? report->timeout_ms : OBSERVE_TIMEOUT_MS);
        call->has_default_timeout = report->timeout_ms == 0;
        struct report_call *self = call->state;
        *self = (struct report_call){.turn.task = &call->task,
                                     .removes = built.removes,
                                     .bytes = bytes,
                                     .copies = report->copies};
        MUST(wire_decode_as(WIRE_signed_report, buf_span(&bytes), &self->report) == WIRE_OK);
        canvass_begin(&self->canvass, &call->task);
        list_append(&reporter_of(session->engine)->waiting, &self->turn.link);
    } else {
        buf_release(&bytes);
    }
    engine_unlock(session->engine);
    buf_release(&built.items);
    return call;
}

bool apm2_call_report(struct apm2_session *session, const struct apm2_report *report,
                      struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_report(session, report, CALL_PUBLIC, ret_detail), ret_call);
}
