/*
 * Calls that list one page of observations, and remove those of them that match. The removals are
 * stamped with the time of the listing, or of the newest write in it, so that they spare what is
 * written afterwards.
 */
#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "services/libapm2/api/call.h"
#include "services/libapm2/observe/cleanup_plan.h"
#include "services/libapm2/observe/delivery.h"

/* A removal by age is stamped up to so much earlier, to spare writes that are still spreading. */
constexpr unsigned SPARED_MS = 60000;
constexpr unsigned REMOVAL_TIMEOUT_MS = 180000;
static_assert(SPARED_MS + REMOVAL_TIMEOUT_MS < REPORT_AGE_MAX_MS, "nodes must still take it");

struct cleanup_call {
    struct entry_key after;
    uint64_t older_than_ms, timeout_ms;
    bool is_dry_run;

    struct gather listing;
    struct cleanup_plan plan;
    uint64_t spared_ms;
    bool is_removing;
    struct delivery removal;
};

static void stop(struct apm2_call *call)
{
    struct cleanup_call *self = call->state;

    gather_release(&self->listing);
    delivery_release(&self->removal);
    json_decref(self->plan.values);
}

static void renew_deadline(struct apm2_call *call, uint64_t default_ms)
{
    const struct cleanup_call *self = call->state;

    call->deadline_ms =
        after_ms(io_now_ms(), self->timeout_ms != 0 ? self->timeout_ms : default_ms);
    task_soon(&call->task);
}

static json_t *cursor_json(const struct entry_key *cursor)
{
    return json_of_span_hex(span_of(cursor->bytes, cursor->size));
}

static void ask_for_page(struct apm2_call *call)
{
    struct cleanup_call *self = call->state;

    json_object_set_new(self->listing.args, "after", cursor_json(&self->plan.cursor));
    json_object_set_new(self->listing.args, "limit", json_integer(self->plan.is_in_set ? 1 : 0));
    gather_begin(&self->listing, &call->task);
    renew_deadline(call, OBSERVE_TIMEOUT_MS);
}

static void begin_listing(struct apm2_call *call)
{
    struct cleanup_call *self = call->state;
    const json_t *args = self->listing.args;

    delivery_release(&self->removal);
    json_decref(self->plan.values);
    self->is_removing = false;
    self->plan = (struct cleanup_plan){.space = log_text(json_text(args, "namespace")),
                                       .prefix = log_text(json_text(args, "prefix")),
                                       .kind = log_text(json_text(args, "kind")),
                                       .before_ms = UINT64_MAX,
                                       .listed_ms = io_wall_ms(),
                                       .cursor = self->after,
                                       .values = json_array()};
    if (self->older_than_ms > 0)
        self->plan.before_ms =
            self->plan.listed_ms - min_u64(self->older_than_ms, self->plan.listed_ms);
    ask_for_page(call);
}

static void succeed(struct apm2_call *call)
{
    const struct cleanup_plan *plan = &((const struct cleanup_call *)call->state)->plan;
    json_t *result = json_pack("{s:O, s:I, s:I, s:I, s:o*}", "values", plan->values, "listed",
                               (json_int_t)plan->n_listed, "undated", (json_int_t)0, "newer",
                               (json_int_t)plan->n_newer, "next",
                               plan->cursor.size > 0 ? cursor_json(&plan->cursor) : nullptr);

    call->json = json_dumps(result, JSON_COMPACT);
    json_decref(result);
    call_end(call, nullptr);
}

static void begin_removal(struct apm2_call *call)
{
    struct cleanup_call *self = call->state;
    const size_t n = json_array_size(self->plan.values);
    struct apm2_observation *items = mem_new(n, sizeof(*items));
    const struct apm2_report report = {.size = sizeof(report),
                                       .items = items,
                                       .n_items = n,
                                       .space = json_text(self->listing.args, "namespace"),
                                       .before_ms = self->plan.listed_ms + 1 - self->spared_ms};
    struct apm2_error_detail why;
    struct built_report built;

    for (size_t i = 0; i < n; i++) {
        const json_t *value = json_array_get(self->plan.values, i);
        items[i] = (struct apm2_observation){.op = APM2_OBSERVE_REMOVE,
                                             .id = json_text(value, "id"),
                                             .kind = json_text(value, "kind")};
    }
    self->is_removing = report_build(&report, &built, &why) &&
                        delivery_prepare(call->task.engine, &report, &built, &self->removal, &why);
    buf_release(&built.items);
    free(items);
    if (!self->is_removing) {
        call_end(call, &why);
        return;
    }
    if (self->plan.newest_ms != 0)
        delivery_raise_stamp(&self->removal, call->task.engine,
                             feed_hlc(self->plan.newest_ms + 1, 0));
    delivery_begin(&self->removal, &call->task);
    renew_deadline(call, REMOVAL_TIMEOUT_MS);
}

/* Any n - f nodes include one of the f + 1 that have confirmed a write. */
static void await_pages(struct apm2_call *call, uint64_t now_ms)
{
    struct cleanup_call *self = call->state;
    struct gather *listing = &self->listing;
    struct apm2_error_detail why;

    gather_collect(listing, now_ms);
    const uint32_t n_needed = listing->fanout.n_needed;
    if (!gather_gather(listing, listing->fanout.n_peers - n_needed + 1, now_ms))
        return;
    json_t *pages = json_array();
    for (uint64_t left = listing->answered; left != 0; left &= left - 1)
        json_array_append(pages, listing->peers[peer_set_first(left)].answer);
    const bool is_taken = cleanup_plan_take(&self->plan, pages, n_needed);
    json_decref(pages);
    if (!is_taken) {
        if (gather_explain(listing, &why) >= n_needed)
            call_end(call, &why);
    } else if (self->plan.is_in_set) {
        ask_for_page(call);
    } else if (self->is_dry_run || json_array_size(self->plan.values) == 0) {
        succeed(call);
    } else {
        begin_removal(call);
    }
}

static void await_removal(struct apm2_call *call, uint64_t now_ms)
{
    struct cleanup_call *self = call->state;
    struct apm2_error_detail why;
    const enum delivery_state state =
        delivery_step(&self->removal, call_is_late(call, now_ms), now_ms, &why);

    if (state == DELIVERY_OPEN)
        return;
    if (state == DELIVERY_STORED) {
        succeed(call);
    } else if (refusal_in(&why).err == APM_ERR_TOO_LATE && self->spared_ms > 0) {
        self->spared_ms = 0; /* the nodes' horizon is shorter than that */
        begin_listing(call);
    } else {
        call_end(call, &why);
    }
}

static void step(struct apm2_call *call, uint64_t now_ms)
{
    const struct cleanup_call *self = call->state;

    (self->is_removing ? await_removal : await_pages)(call, now_ms);
}

static void explain_cleanup(struct apm2_call *call, struct apm2_error_detail *ret_detail)
{
    const struct cleanup_call *self = call->state;

    if (self->is_removing)
        delivery_explain(&self->removal, ret_detail);
    else if (self->listing.answered != 0 && self->listing.busy == 0)
        peer_table_fail(engine_peers(call->task.engine), APM_ERR_UNREACHABLE,
                        "a clean-up needs f + 1 nodes, and fewer have answered", ret_detail);
    else
        (void)gather_explain(&self->listing, ret_detail);
}

/* An empty text, as from a variable that is not set, must never widen the selection. */
static const char *find_flaw(const struct apm2_cleanup *cleanup, struct entry_key *ret_after)
{
    if (cleanup->size < sizeof(*cleanup))
        return "size: set it to sizeof(struct apm2_cleanup)";
    if (log_text(cleanup->prefix).size == 0 && !cleanup->all)
        return "prefix: is empty; to clean up the whole namespace, give `all` in its place";
    if (log_text(cleanup->prefix).size > 0 && cleanup->all)
        return "give a prefix or `all`, not both";
    if (cleanup->kind != nullptr && cleanup->kind[0] == 0)
        return "kind: is empty";
    if (cleanup->space != nullptr && cleanup->space[0] == 0)
        return "namespace: is empty";
    if (!cleanup_cursor_read(cleanup->after != nullptr ? cleanup->after : "", ret_after))
        return "after: is not from an earlier answer";
    return call_observations_flaw(
        &(struct apm2_observe_query){.size = sizeof(struct apm2_observe_query),
                                     .prefix = cleanup->prefix,
                                     .kind = cleanup->kind,
                                     .space = cleanup->space});
}

struct apm2_call *call_cleanup(struct apm2_session *session, const struct apm2_cleanup *cleanup,
                               enum call_mode mode, struct apm2_error_detail *ret_detail)
{
    static const struct call_kind kind = {.state_size = sizeof(struct cleanup_call),
                                          .step = step,
                                          .explain = explain_cleanup,
                                          .stop = stop};
    struct entry_key after = {.size = 0};
    const char *flaw = find_flaw(cleanup, &after);

    if (flaw != nullptr ? !apm2_fail(ret_detail, APM_ERR_BAD_INPUT, flaw)
                        : !session_enter(session, ret_detail))
        return nullptr;
    struct apm2_call *call = call_new(session, mode, &kind, OBSERVE_TIMEOUT_MS);
    struct cleanup_call *self = call->state;
    call->has_default_timeout = cleanup->timeout_ms == 0;
    *self = (struct cleanup_call){.after = after,
                                  .older_than_ms = cleanup->older_than_ms,
                                  .timeout_ms = cleanup->timeout_ms,
                                  .is_dry_run = cleanup->dry_run,
                                  .spared_ms = min_u64(cleanup->older_than_ms, SPARED_MS)};
    self->listing.args = json_pack("{s:s, s:s, s:s*, s:s*}", "op", "list", "namespace",
                                   cleanup->space != nullptr ? cleanup->space : session->space,
                                   "prefix", cleanup->prefix, "kind", cleanup->kind);
    begin_listing(call);
    engine_unlock(session->engine);
    return call;
}

bool apm2_call_cleanup(struct apm2_session *session, const struct apm2_cleanup *cleanup,
                       struct apm2_call **ret_call, struct apm2_error_detail *ret_detail)
{
    return call_hand_out(call_cleanup(session, cleanup, CALL_PUBLIC, ret_detail), ret_call);
}
