#include "services/anti-entropy/requests/admit.h"

#include <inttypes.h>

#include "common/platform/os/clock.h"
#include "common/pure/governance/rules.h"
#include "common/platform/os/log.h"
#include "common/pure/event/refusal.h"
#include "common/pure/observe/witness.h"
#include "services/anti-entropy/merged/awaited.h"
#include "services/anti-entropy/merged/live.h"
#include "services/anti-entropy/requests/room.h"
#include "services/anti-entropy/requests/stamp_order.h"

/* A tenant is slowed down once it has so much room, or work of this age, waiting at this node. */
#define AHEAD_BYTES_MAX (4u * MIB)
constexpr unsigned AHEAD_MS_MAX = 1000;
/* The records of all tenants share the feeds, where a large one cannot be sliced. */
#define CONTENDED_AHEAD_BYTES_MAX (900u * KIB)
constexpr unsigned CONTENDED_MS = 2000;
/* All nodes then need about so many times as long for a large report as this one took to write it.
 */
constexpr unsigned REST_FACTOR = 8;
constexpr unsigned REST_MS_MAX = 500;
#define LARGE_BYTES (256u * KIB)
constexpr unsigned PATIENCE_MS = 2000;
/* The room of an item beside its bytes, at most. */
constexpr unsigned ITEM_ROOM_MAX = 800;

struct admission {
    struct admitter *admitter;
    struct merged_state *state;
    struct request *request;
    const struct wire_signed_report *report;
    struct room_payer payer;
    struct awaited awaited;
    struct admitted_room *admitted; /* of the tenant */
    enum request_step step;         /* after BUSY, unless the request is out of patience */
    struct error_detail detail;
};

static enum apm_err delay(struct admission *self, enum request_step step, const char *why)
{
    self->step = step;
    return explain(&self->detail, APM_ERR_BUSY, "%s", why);
}

/* ---- the report itself, which is checked once ---- */

static bool is_endorsement(const struct admission *self)
{
    return span_eq(self->request->relay.route, REPORT_ROUTE_OF_ENDORSEMENT);
}

/* A report that another validator has carried may have been cut off for long. */
static enum apm_err check_stamp(struct admission *self)
{
    const uint64_t now_ms = clock_wall_ms(), stamp_ms = feed_hlc_ms(self->report->stamp);

    if (stamp_ms > now_ms + REPORT_AHEAD_MAX_MS)
        return explain(&self->detail, APM_ERR_CLOCK_AHEAD,
                       "the report is stamped %" PRIu64
                       " s ahead of the node's clock: set the clocks right",
                       (stamp_ms - now_ms) / 1000);
    if ((stamp_ms + REPORT_AGE_MAX_MS >= now_ms || is_endorsement(self)) &&
        stamp_ms >= self->state->base.is.horizon_ms)
        return APM_OK;
    if (self->state->base.is.horizon_ms > now_ms)
        anchorer_want(self->admitter->anchorer, clock_mono_ms() + REPORT_AGE_MAX_MS);
    return explain(
        &self->detail, APM_ERR_TOO_LATE,
        "the report was signed %" PRId64
        " s ago by the node's clock, too long ago to count: check the clocks, and report it again",
        (int64_t)(now_ms - stamp_ms) / 1000);
}

static enum apm_err check_report(struct admission *self)
{
    struct carried *checked = &self->request->checked;
    const struct span bytes = self->request->relay.report;
    const char *flaw = report_summarise(bytes, &checked->report, &checked->summary);

    if (flaw != nullptr)
        return explain(&self->detail, APM_ERR_BAD_INPUT, "%s", flaw);
    checked->id = report_id(bytes);
    if (!slice_verify(&self->state->verified, &self->state->config.chain, &checked->id,
                      self->report))
        return explain(&self->detail, APM_ERR_DENIED,
                       "the report's signature is not its author's, or is for another cluster");
    if (checked->summary.subtracts && !self->state->slicer.merge.uses_rules_5)
        return explain(&self->detail, APM_ERR_REJECTED, RULES_MOVE_TEXT);
    const char *node = self->state->config.name;
    if (key_is_zero(&self->report->actor) &&
        space_set_has(&self->state->joint.all, self->report->space) &&
        !(joint_id_is_of_node(checked->summary.first_id, log_text(node)) &&
          joint_id_is_of_node(checked->summary.last_id, log_text(node))))
        return explain(&self->detail, APM_ERR_REJECTED, JOINT_KEYLESS_FORMAT, node);
    return check_stamp(self);
}

/* ---- the state ---- */

/* A client's removal is confirmed before this node has heard of the other nodes that carry it. */
static enum apm_err check_once(struct admission *self)
{
    const struct entry_map map = cache_map(&self->state->live);
    UNCLEARED struct entry_key key;
    struct wire_reported item;

    for (uint32_t pass = 0; pass < 2; pass++) {
        for (size_t cursor = 0; report_next(self->report, &cursor, &item);) {
            struct wire_state_entry entry = merge_entry_of(self->report, &item), old;
            if (item.op == REPORT_REMOVE || fold_rule_of(item.kind) != FOLD_ONCE)
                continue;
            entry_key_value(&key, &entry);
            map.expect(map.context, entry_key_span(&key));
            if (pass == 1 && map.get(map.context, entry_key_span(&key), &old) &&
                !span_eq(old.value, item.value) &&
                !merge_has_carried_removal(map, &old, merged_own_hash64(self->state)))
                return explain(&self->detail, APM_ERR_ALREADY_SET,
                               "%.*s of %.*s has another value already, which stays",
                               (int)item.kind.size, (const char *)item.kind.data, (int)item.id.size,
                               (const char *)item.id.data);
        }
    }
    return APM_OK;
}

static uint64_t room_of_queue(const struct merge_queue *queue)
{
    return queue != nullptr ? queue->n_bytes + queue->n_items * ITEM_ROOM_MAX : 0;
}

static bool is_large(const struct admission *self)
{
    return self->request->relay.report.size > LARGE_BYTES;
}

/* A tenant's large reports go in the order of their arrival. */
static bool waits_for_turn(struct admission *self, bool is_ahead)
{
    struct admitted_room *admitted = self->admitted;
    const uint64_t now_ms = clock_mono_ms(), came_ms = self->request->came_ms;

    if (!is_large(self))
        return is_ahead;
    if (admitted->oldest_ms + PATIENCE_MS < now_ms || came_ms < admitted->oldest_ms)
        admitted->oldest_ms = came_ms;
    if (is_ahead || now_ms < admitted->rests_until_ms ||
        (admitted->oldest_ms != 0 && came_ms > admitted->oldest_ms))
        return true;
    admitted->oldest_ms = 0;
    return false;
}

/* What other nodes say of a tenant could be a lie, so only this node's own queue slows it down. */
static enum apm_err keep_pace(struct admission *self)
{
    static const char why[] = "this tenant reports faster than the node merges: try again";
    struct admitted_room *admitted = self->admitted;
    const uint64_t ahead_max = clock_mono_ms() < self->admitter->contended_until_ms
                                   ? CONTENDED_AHEAD_BYTES_MAX
                                   : AHEAD_BYTES_MAX;
    struct awaited everything = self->awaited;

    if (!pace_allows(&admitted->pace, clock_mono_ms()))
        return delay(self, REQUEST_PARKED,
                     "this tenant reports faster than the nodes make anchors: try again, and see "
                     "apm2 sync status");
    everything.serial = &(uint64_t){0};
    if (admitted->unread > ahead_max / 4 || self->request->serial != 0) {
        if (!awaited_read(self->state, &everything))
            return delay(self, REQUEST_UNFINISHED, why);
        admitted->unread = 0;
    }
    const struct tenant_backlog queued =
        awaited_of_tenant(self->state, self->report->space, self->awaited.tenant);
    struct merge_queue *queue = queued.accepted_here;
    if (queue != nullptr && clock_mono_ms() >= queue->stuck_until_ms &&
        (room_of_queue(queue) > ahead_max ||
         clock_mono_ms() > backlog_first(queue)->came_ms + AHEAD_MS_MAX)) {
        /* Other nodes' copies must not fall behind, or each removal is written twice. */
        (void)live_merge_queue(self->state,
                               admitted->n_slices++ % 4 == 0 ? queue : queued.earliest);
        return delay(self, REQUEST_UNFINISHED, why);
    }
    return waits_for_turn(self, admitted->unwritten > ahead_max) ? delay(self, REQUEST_PARKED, why)
                                                                 : APM_OK;
}

static enum apm_err check_room(struct admission *self, struct room room, uint64_t earlier)
{
    room.of_quota += room.of_quota > 0 ? earlier : 0;
    room.of_share += room.of_share > 0 ? earlier : 0;
    return key_is_zero(&self->report->actor)
               ? APM_OK
               : room_check(self->state, self->report->space, &self->payer, room, &self->detail);
}

/* Far from the limits, a bound is enough, and nothing has to be merged first. */
static enum apm_err check_values(struct admission *self, struct room *ret_room)
{
    struct merged_state *state = self->state;
    struct admitted_room *admitted = self->admitted;
    struct tenant_backlog queued =
        awaited_of_tenant(state, self->report->space, self->awaited.tenant);
    const bool has_once = self->request->checked.summary.has_once;

    *ret_room = room_at_most(self->report);
    const bool surely_fits = check_room(self, *ret_room,
                                        admitted->unwritten + admitted->unread + queued.n_bytes +
                                            queued.n_items * ITEM_ROOM_MAX) == APM_OK;
    if (surely_fits && !has_once)
        return APM_OK;
    const bool is_merged = awaited_merge(state, &self->awaited);
    if (self->request->serial != 0)
        admitted->unread = 0;
    if (!is_merged)
        return delay(self, REQUEST_UNFINISHED,
                     "this node is still merging its stored observations");
    enum apm_err err = has_once ? check_once(self) : APM_OK;
    if (err != APM_OK || surely_fits || slice_has_seen(&state->slicer, &self->request->checked.id))
        return err;
    *ret_room = room_needed(state, self->report, &self->payer);
    err = check_room(self, *ret_room, 0);
    state->is_short_of_room |= err != APM_OK;
    queued = awaited_of_tenant(state, self->report->space, self->awaited.tenant);
    if (err != APM_OK ||
        check_room(self, *ret_room, admitted->unwritten + room_of_queue(queued.accepted_here)) ==
            APM_OK)
        return err;
    self->request->serial = 0;
    return delay(self, REQUEST_PARKED, "this tenant's earlier reports may fill its quota");
}

/* The other copies may be stored here already, and only wait for their turn in the merge. */
static enum apm_err check_wanted(struct admission *self)
{
    if (!awaited_merge(self->state, &self->awaited))
        return delay(self, REQUEST_UNFINISHED,
                     "this node is still merging its stored observations");
    return witness_status(&self->state->slicer.merge, self->report->stamp,
                          &self->request->checked.id)
                   .is_wanted
               ? APM_OK
               : explain(&self->detail, APM_ERR_REJECTED, "the report needs no endorsement");
}

/* A report that only removes is never refused for its stamp, because a clean-up backdates it on
 * purpose. Its answer names the stamp instead, and it waits only briefly for the merge. */
static enum apm_err check_order(struct admission *self, struct stamp_order *ret_order)
{
    const struct carried *report = &self->request->checked;
    const bool writes = report->summary.writes;
    struct awaited about_ids = self->awaited;

    if (is_endorsement(self) || !stamp_order_is_in_doubt(self->state, report))
        return APM_OK;
    const bool waits = writes || (self->report->items.n <= STAMP_ORDER_REMOVALS_MAX &&
                                  clock_mono_ms() < self->request->came_ms + PATIENCE_MS / 4);
    about_ids.tenant = 0;
    if (waits && !awaited_merge(self->state, &about_ids))
        return delay(self, REQUEST_UNFINISHED,
                     "this node is still merging its stored observations");
    *ret_order = stamp_order_check(self->state, report, waits);
    if (!writes || ret_order->least_stamp == 0)
        return APM_OK;
    return explain(&self->detail, APM_ERR_TOO_LATE, "%s",
                   refusal_of_early_stamp(ret_order->least_stamp).text);
}

static enum apm_err admit_with(struct admission *self, struct span payer)
{
    const struct report_summary *summary = &self->request->checked.summary;
    const struct wire_report_payer *record = &self->payer.record;
    const struct wire_author_claim *claim = &self->payer.claim;
    const struct key *key = &self->report->actor;
    struct merged_state *state = self->state;
    struct room room = {.of_quota = 0};

    self->payer = (struct room_payer){.claim = {.key = *key, .origin = *key},
                                      .key_quota = self->request->relay.quota};
    if (payer.size == 0)
        live_note_tenant(state, key, self->request->relay.tenant);
    else if (wire_decode_as(WIRE_report_payer, payer, &self->payer.record) != WIRE_OK ||
             !claim_decode(record->claim, &self->payer.claim) || !key_eq(&claim->key, key) ||
             record->quotas.size != claim->accounts.size ||
             record->owners.size != claim_n_accounts(claim) * sizeof(struct key))
        return explain(&self->detail, APM_ERR_BAD_INPUT, "the report's payer is malformed");
    self->awaited = (struct awaited){self->report->space,
                                     {summary->first_id, summary->last_id, false},
                                     live_tenant_of(state, key, record->claim),
                                     self->request->came_ms,
                                     &self->request->serial};
    const uint64_t place = self->awaited.tenant % ADMIT_TENANTS;
    self->admitted = &self->admitter->tenants[place];
    enum apm_err err = keep_pace(self);
    if (err == APM_OK && is_endorsement(self))
        err = check_wanted(self);
    if (err == APM_OK)
        err = check_values(self, &room);
    uint64_t n_late = room_usage_of(state, self->report->space, key).count;
    if (!key_eq(&claim->origin, key))
        n_late += room_usage_of(state, self->report->space, &claim->origin).count;
    struct stamp_order order = {0, 0};
    if (err == APM_OK)
        err = check_order(self, &order);
    if (err != APM_OK || !tables_are_good(state->tables))
        return err;
    const struct pace_facts facts = {clock_mono_ms(), state->base.is.number,
                                     state->unanchored_work};
    if (pace_charge(&self->admitted->pace, &facts,
                    self->report->items.n + self->request->relay.report.size / KIB))
        anchorer_want(self->admitter->anchorer, facts.now_ms + REPORT_AGE_MAX_MS);
    self->admitted->unwritten += room.of_share;
    live_note_stamps(state, &self->request->checked);
    merged_emit(state, (struct to_loop){
                           .kind = TO_LOOP_ADMITTED,
                           .admitted = {self->request->ticket,
                                        {place, room.of_share, is_large(self) ? facts.now_ms : 0},
                                        n_late,
                                        order.n_newer,
                                        order.least_stamp,
                                        record->claim}});
    return APM_OK;
}

static enum apm_err admit(struct admission *self)
{
    const struct blobs *payers = &self->request->payers;
    struct span payer = {nullptr, 0};
    size_t cursor = 0;

    if (self->state->is_changing || (payers->n > 0 && !self->state->slicer.merge.uses_rules_5))
        return delay(self, REQUEST_PARKED, MERGED_CHANGING_TEXT);
    enum apm_err err = self->report->items.n == 0 ? check_report(self) : APM_OK;
    if (err != APM_OK)
        return err;
    (void)blobs_next(payers, &cursor, &payer);
    do
        err = admit_with(self, payer);
    while (err != APM_OK && self->step == REQUEST_ENDED && blobs_next(payers, &cursor, &payer));
    if (err == APM_ERR_QUOTA && !is_endorsement(self))
        LOG_INFO("quota_exceeded", F_SPAN("namespace", self->report->space),
                 F_HEX("key", span_of(self->report->actor.b, sizeof(struct key))));
    return err;
}

enum request_step admit_report(struct admitter *admitter, struct request *request)
{
    struct merged_state *state = admitter->state;
    struct admission self = {.admitter = admitter,
                             .state = state,
                             .request = request,
                             .report = &request->checked.report,
                             .step = REQUEST_ENDED};
    const bool is_usable = state->is_loaded || state->is_changing;
    enum apm_err err = is_usable ? admit(&self) : APM_OK;

    if (!is_usable || !tables_are_good(state->tables))
        err = explain(&self.detail, APM_ERR_DB_UNREACHABLE, "this node's database does not answer");
    else if (self.step != REQUEST_ENDED && clock_mono_ms() < request->came_ms + PATIENCE_MS)
        return self.step;
    if (err != APM_OK)
        request_reply_error(&state->host, request, err, self.detail.text);
    return REQUEST_ENDED;
}

void admit_note_tenant(struct admitter *admitter, uint64_t tenant)
{
    if (tenant != admitter->last_tenant) {
        admitter->contended_until_ms = clock_mono_ms() + CONTENDED_MS;
        admitter->state->shared_until_ms = merged_now_ms(admitter->state) + MERGED_SHARED_MS;
    }
    admitter->last_tenant = tenant;
}

void admit_written(struct admitter *admitter, const struct written_report *written)
{
    struct admitted_room *admitted = &admitter->tenants[written->reservation.account];

    admitted->unwritten -= written->reservation.room;
    admitted->unread += written->reservation.room;
    const uint64_t now_ms = clock_mono_ms(), since_ms = written->reservation.large_since_ms;
    const uint64_t rest_ms = REST_FACTOR * (now_ms - since_ms);
    if (since_ms != 0 && now_ms < admitter->contended_until_ms)
        admitted->rests_until_ms = now_ms + (rest_ms < REST_MS_MAX ? rest_ms : REST_MS_MAX);
    admitter->state->is_short_of_room |= written->lacked_room;
}
