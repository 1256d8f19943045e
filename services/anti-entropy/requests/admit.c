#include "services/anti-entropy/requests/admit.h"

#include <inttypes.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/explain.h"
#include "services/anti-entropy/merged/live.h"

#define MERGE_MS 500u

struct admission {
    struct admitter *admitter;
    struct wire_signed_report report;
    uint64_t quota;
    uint64_t account; /* in the admitter's `flying` and `unmerged` */
    uint64_t room;    /* that its values take at most */
    uint64_t n_late;
    bool has_once;
    struct error_detail detail;
};

static enum apm_err check_stamp(struct admission *self)
{
    const uint64_t now_ms = clock_wall_ms(), stamp_ms = feed_hlc_ms(self->report.stamp);

    if (stamp_ms > now_ms + REPORT_AHEAD_MAX_MS)
        return explain(&self->detail, APM_ERR_CLOCK_AHEAD,
                       "the report is stamped %" PRIu64
                       " s ahead of the node's clock: set the clocks right",
                       (stamp_ms - now_ms) / 1000);
    if (stamp_ms + REPORT_AGE_MAX_MS >= now_ms &&
        stamp_ms >= self->admitter->state->base.is.horizon_ms)
        return APM_OK;
    if (self->admitter->state->base.is.horizon_ms > now_ms)
        anchorer_want(self->admitter->anchorer, clock_mono_ms() + REPORT_AGE_MAX_MS);
    return explain(
        &self->detail, APM_ERR_TOO_LATE,
        "the report was signed %" PRId64
        " s ago by the node's clock, too long ago to count: check the clocks, and report it again",
        (int64_t)(now_ms - stamp_ms) / 1000);
}

static uint64_t read_usage(struct admission *self)
{
    struct wire_state_entry usage = {.total = 0};
    struct entry_key key;

    entry_key_usage(&key, self->report.space, span_of(self->report.actor.b, sizeof(struct key)));
    (void)cache_get(&self->admitter->state->live, entry_key_span(&key), &usage);
    self->n_late = usage.count;
    return usage.total;
}

/* A client's removal is confirmed before this node has heard of the other nodes that carry it. */
static bool is_being_removed(struct merged_state *state, const struct wire_state_entry *entry)
{
    return state->config.self < state->config.n &&
           merge_has_carried_removal(cache_map(&state->live), entry,
                                     mark_at(merged_validators(state), state->config.self));
}

/* Lowers `room` by the actor's own values that the report replaces. */
static enum apm_err compare_values(struct admission *self)
{
    struct cache *live = &self->admitter->state->live;
    struct wire_reported item;

    for (uint32_t pass = 0; pass < 2; pass++) {
        for (size_t cursor = 0; report_next(&self->report, &cursor, &item);) {
            struct wire_state_entry entry = merge_entry_of(&self->report, &item), old;
            struct entry_key key;
            entry_key_value(&key, &entry);
            cache_map(live).expect(live, entry_key_span(&key));
            if (pass == 0 || item.op == REPORT_REMOVE ||
                !cache_get(live, entry_key_span(&key), &old))
                continue;
            if (fold_rule_of(item.kind) == FOLD_ONCE && !span_eq(old.value, item.value) &&
                !is_being_removed(self->admitter->state, &old))
                return explain(&self->detail, APM_ERR_ALREADY_SET,
                               "%.*s of %.*s has another value already, which stays",
                               (int)item.kind.size, (const char *)item.kind.data, (int)item.id.size,
                               (const char *)item.id.data);
            if (span_eq(old.actor, entry.actor))
                self->room -=
                    entry_room(&old) < entry_room(&entry) ? entry_room(&old) : entry_room(&entry);
        }
    }
    return APM_OK;
}

/* Far from the quota, a bound is enough, and nothing has to be merged first. */
static enum apm_err check_values(struct admission *self)
{
    struct admitter *admitter = self->admitter;
    const uint64_t flying = admitter->flying[self->account];

    if (admitter->state->merge_ms == 0)
        admitter->unmerged[self->account] = 0;
    if (read_usage(self) + flying + admitter->unmerged[self->account] + self->room <= self->quota &&
        !self->has_once)
        return APM_OK;
    if (!live_merge(admitter->state, MERGE_MS))
        return explain(&self->detail, APM_ERR_BUSY,
                       "this node is still merging its stored observations");
    admitter->unmerged[self->account] = 0;
    const uint64_t used = read_usage(self);
    const enum apm_err err = compare_values(self);
    if (err != APM_OK || self->room == 0 || used + flying + self->room <= self->quota)
        return err;
    if (used + self->room <= self->quota)
        return explain(&self->detail, APM_ERR_BUSY,
                       "this key's earlier reports may fill its quota");
    return explain(&self->detail, APM_ERR_QUOTA,
                   "this key's observations take %" PRIu64 " of its %" PRIu64
                   " bytes: remove some, or raise %s",
                   used, self->quota,
                   self->quota == admitter->state->config.quota ? "observation_quota on every node"
                                                                : "--leases-max of its capability");
}

static enum apm_err check(struct admission *self, struct span bytes)
{
    struct merged_state *state = self->admitter->state;
    const char *flaw = report_decode(bytes, &self->report);
    struct wire_reported item;

    if (flaw != NULL)
        return explain(&self->detail, APM_ERR_BAD_INPUT, "%s", flaw);
    const struct hash id = report_id(bytes);
    if (!live_verify(state, &id, &self->report))
        return explain(&self->detail, APM_ERR_DENIED,
                       "the report's signature is not its author's, or is for another cluster");
    self->account = mark_of(span_of(self->report.actor.b, sizeof(struct key))) / 2 % ADMIT_ACCOUNTS;
    for (size_t cursor = 0; report_next(&self->report, &cursor, &item);) {
        const struct wire_state_entry entry = merge_entry_of(&self->report, &item);
        self->room += item.op != REPORT_REMOVE ? entry_room(&entry) : 0;
        self->has_once |= fold_rule_of(item.kind) == FOLD_ONCE;
    }
    if (key_is_zero(&self->report.actor))
        self->quota = UINT64_MAX;
    const enum apm_err err = check_stamp(self);
    return err != APM_OK ? err : check_values(self);
}

void admit_report(struct admitter *admitter, const struct request *request)
{
    struct merged_state *state = admitter->state;
    const uint64_t own = request->relay.quota;
    struct admission self = {.admitter = admitter,
                             .quota =
                                 own != 0 && own < state->config.quota ? own : state->config.quota};
    enum apm_err err = state->is_loaded ? check(&self, request->relay.report) : APM_OK;

    if (!state->is_loaded || !tables_are_good(state->tables))
        err = explain(&self.detail, APM_ERR_DB_UNREACHABLE, "this node's database does not answer");
    if (err != APM_OK) {
        request_reply_error(&state->host, request, err, self.detail.text);
        return;
    }
    admitter->flying[self.account] += self.room;
    merged_emit(state, (struct to_loop){
                           .kind = TO_LOOP_ADMITTED,
                           .admitted = {request->ticket, {self.account, self.room}, self.n_late}});
}

void admit_written(struct admitter *admitter, const struct reservation *reservation)
{
    admitter->flying[reservation->account] -= reservation->room;
    admitter->unmerged[reservation->account] += reservation->room;
}
