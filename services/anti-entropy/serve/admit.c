/* Whether this node carries a report: its signature, its stamp, its quota, and once: values. */
#include <inttypes.h>

#include "common/platform/os/clock.h"
#include "services/anti-entropy/serve/server.h"

#define MERGE_MS 500u

struct admission {
    struct server *server;
    struct wire_signed_report report;
    uint64_t quota;
    uint64_t account; /* in the server's `flying` and `unmerged` */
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
        stamp_ms >= self->server->keeper.base.is.horizon_ms)
        return APM_OK;
    if (self->server->keeper.base.is.horizon_ms > now_ms)
        self->server->keeper.wanted_until_ms = clock_mono_ms() + REPORT_AGE_MAX_MS;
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
    (void)cache_get(&self->server->keeper.live, entry_key_span(&key), &usage);
    self->n_late = usage.count;
    return usage.total;
}

/* A client's removal is confirmed before this node has heard of the other nodes that carry it. */
static bool is_being_removed(struct keeper *keeper, const struct wire_state_entry *entry)
{
    return keeper->config.self < keeper->config.n &&
           merge_has_carried_removal(cache_map(&keeper->live), entry,
                                     mark_at(keeper_validators(keeper), keeper->config.self));
}

/* Lowers `room` by the actor's own values that the report replaces. */
static enum apm_err compare_values(struct admission *self)
{
    struct cache *live = &self->server->keeper.live;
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
                !is_being_removed(&self->server->keeper, &old))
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
    struct server *server = self->server;
    const uint64_t flying = server->flying[self->account];

    if (server->keeper.merge_ms == 0)
        server->unmerged[self->account] = 0;
    if (read_usage(self) + flying + server->unmerged[self->account] + self->room <= self->quota &&
        !self->has_once)
        return APM_OK;
    if (!live_merge(&server->keeper, MERGE_MS))
        return explain(&self->detail, APM_ERR_BUSY,
                       "this node is still merging its stored observations");
    server->unmerged[self->account] = 0;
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
                   self->quota == server->keeper.config.quota ? "observation_quota on every node"
                                                              : "--leases-max of its capability");
}

static enum apm_err check(struct admission *self, struct span bytes)
{
    struct keeper *keeper = &self->server->keeper;
    const char *flaw = report_decode(bytes, &self->report);
    struct wire_reported item;

    if (flaw != NULL)
        return explain(&self->detail, APM_ERR_BAD_INPUT, "%s", flaw);
    const struct hash id = report_id(bytes);
    if (!live_verify(keeper, &id, &self->report))
        return explain(&self->detail, APM_ERR_DENIED,
                       "the report's signature is not its author's, or is for another cluster");
    self->account =
        mark_of(span_of(self->report.actor.b, sizeof(struct key))) / 2 % SERVER_ACCOUNTS;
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

void admit_report(struct server *server, const struct letter *letter)
{
    struct keeper *keeper = &server->keeper;
    const uint64_t own = letter->relay.quota;
    struct admission self = {
        .server = server,
        .quota = own != 0 && own < keeper->config.quota ? own : keeper->config.quota};
    struct note carry = {.kind = NOTE_CARRY, .number = letter->note.number};
    enum apm_err err = keeper->is_loaded ? check(&self, letter->relay.report) : APM_OK;

    if (!keeper->is_loaded || !tables_are_good(keeper->tables))
        err = explain(&self.detail, APM_ERR_DB_UNREACHABLE, "this node's database does not answer");
    if (err != APM_OK) {
        requests_refuse(server, letter, err, self.detail.text);
        return;
    }
    server->flying[self.account] += self.room;
    mark_put(carry.id.b, 0, self.account);
    mark_put(carry.id.b, 1, self.room);
    carry.size = self.n_late;
    keeper_emit(keeper, carry);
}

void admit_carried(struct server *server, const struct hash *receipt)
{
    const uint64_t account = mark_at(hash_span(receipt), 0), room = mark_at(hash_span(receipt), 1);

    server->flying[account] -= room;
    server->unmerged[account] += room;
}
