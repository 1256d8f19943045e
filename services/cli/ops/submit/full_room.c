#include "services/cli/ops/submit/full_room.h"

#include "common/pure/base/hash.h"
#include "common/pure/base/quantity.h"
#include "common/pure/governance/limit.h"
#include "services/cli/ops/base/phrases.h"
#include "services/cli/ops/cluster/ask.h"

static unsigned long long number(const json_t *room, enum limit limit, const char *name)
{
    return json_u64(json_object_get(json_object_get(room, "limits"), limit_info(limit)->name),
                    name);
}

static struct limit_advice advise(const json_t *room, enum limit limit)
{
    return limit_advise(limit, number(room, limit, "value"), json_u64(room, "rules_version"));
}

/* A grant needs a place under both limits. */
static enum limit limit_of_grants(const json_t *room)
{
    return number(room, LIMIT_capabilities_max, "free") < number(room, LIMIT_actors_max, "free")
               ? LIMIT_capabilities_max
               : LIMIT_actors_max;
}

static bool is_of_leases(const struct room_refusal *refusal)
{
    return refusal->code == OUTCOME_LEASE_SHARE_FULL ||
           refusal->code == OUTCOME_LEASE_TTL_TOO_LONG || refusal->type == EVENT_LeaseIssued ||
           refusal->type == EVENT_LeaseAwaited;
}

static bool is_of_objects(const struct room_refusal *refusal)
{
    return refusal->code == OUTCOME_OBJECT_SHARE_FULL || event_has_edits(refusal->type) ||
           (refusal->code == OUTCOME_STATE_FULL &&
            (refusal->type == EVENT_NONE || event_info(refusal->type)->status == EVENT_LATER));
}

/* The refused event is not at hand: of the two limits, the one that allows fewer full events. */
static enum limit limit_of_objects(const json_t *room)
{
    const unsigned long long cells_per_object =
        EVENT_BYTES_MAX / OBJECT_CELL_BYTES / SMALL_WRITES_MAX;
    const unsigned long long n_free = number(room, LIMIT_objects_max, "free");

    return n_free < SMALL_WRITES_MAX &&
                   n_free * cells_per_object <= number(room, LIMIT_object_cells_max, "free")
               ? LIMIT_objects_max
               : LIMIT_object_cells_max;
}

/* ---- STATE_FULL ---- */

static void name_table(const json_t *room, enum limit limit, struct command_error *error)
{
    (void)command_reject(
        error, OUTCOME_STATE_FULL, "the cluster allows %llu %s (%s)%s",
        number(room, limit, "value"), limit_info(limit)->what, limit_info(limit)->name,
        limit == LIMIT_actors_max ? ", and each live capability counts as one" : "");
    command_hint(error, "%-s", advise(room, limit).text);
}

static void name_full_table(const json_t *room, const struct room_refusal *refusal,
                            struct command_error *error)
{
    const enum event_type type = refusal->type;
    const bool is_grant = type == EVENT_CapabilityGranted || type == EVENT_CapabilityDelegated;
    const enum limit of_grants = limit_of_grants(room);

    if (is_of_objects(refusal)) {
        name_table(room, limit_of_objects(room), error);
    } else if (is_of_leases(refusal)) {
        name_table(room, LIMIT_leases_max, error);
    } else if (type == EVENT_KeyRotated) {
        name_table(room, LIMIT_actors_max, error);
    } else if ((is_grant || type == EVENT_NamespaceCreated) &&
               number(room, of_grants, "free") == 0) {
        name_table(room, of_grants, error);
    } else if (is_grant) {
        (void)command_reject(error, OUTCOME_STATE_FULL,
                             "the grantee has as many capabilities as one giver may give "
                             "it; revoke one first");
        command_hint(error, "apm2 capability list");
    }
}

/* ---- shares ---- */

static bool is_of_grants(const struct room_refusal *refusal)
{
    return !is_of_leases(refusal) && !is_of_objects(refusal);
}

/* `quota` is the full share's actors_max for a grant, and otherwise its leases_max. */
static void hint_higher_quota(const json_t *room, const struct room_refusal *refusal,
                              unsigned long long quota, struct command_error *error)
{
    const json_t *share = json_object_get(room, "full_share");
    const char *table = is_of_grants(refusal) ? "actors" : "leases";
    const unsigned long long higher = min_u64(2 * quota, EVENT_ROOM_MAX);

    if (json_flag(share, "is_of_t0"))
        command_hint(error,
                     "for more, raise this grant's quota in the consortium's file, as in `%s_max: "
                     "%llu`, and have T0 approve that: apm2 namespace plan FILE",
                     table, higher);
    else
        command_hint(error,
                     "for more, its grantor raises the quota: "
                     "apm2 capability amend %s --%s-max %llu",
                     json_text(share, "id"), table, higher);
}

static void name_quota(const json_t *room, const json_t *share, const struct room_refusal *refusal,
                       struct command_error *error)
{
    const char *id = json_text(share, "id");
    const unsigned long long n = json_u64(share, "used"), max = json_u64(share, "quota");

    if (is_of_leases(refusal))
        (void)command_reject(error, OUTCOME_LEASE_SHARE_FULL,
                             "capability %s allows %llu leases, %llu are held; "
                             "release one, or revoke a capability below it with --release-leases",
                             id, max, n);
    else if (n < max)
        (void)command_reject(error, OUTCOME_ACTOR_SHARE_FULL,
                             "capability %s allows %llu capabilities below it, and "
                             "ended ones count while they hold leases; release these leases",
                             id, max);
    else
        (void)command_reject(
            error, OUTCOME_ACTOR_SHARE_FULL,
            "capability %s allows %llu capabilities below it, "
            "there are %llu; revoke one first, with --release-leases if it holds any",
            id, max, n);
    hint_higher_quota(room, refusal, max, error);
}

static void name_object_quota(const json_t *room, const json_t *share,
                              const struct room_refusal *refusal, struct command_error *error)
{
    const unsigned long long max = json_u64(share, "quota"), leases = max / OBJECT_CELLS_PER_LEASE;

    (void)command_reject(error, OUTCOME_OBJECT_SHARE_FULL,
                         "capability %s allows %llu cells of %u bytes, %u for each "
                         "of its %llu leases, and its objects take up %llu; delete some",
                         json_text(share, "id"), max, OBJECT_CELL_BYTES, OBJECT_CELLS_PER_LEASE,
                         leases, (unsigned long long)json_u64(share, "used"));
    hint_higher_quota(room, refusal, leases, error);
}

static enum limit limit_of_share(const json_t *room, const json_t *share,
                                 const struct room_refusal *refusal)
{
    if (!is_of_objects(refusal))
        return is_of_leases(refusal) ? LIMIT_leases_max : limit_of_grants(room);
    return strcmp(json_text(share, "limit"), limit_info(LIMIT_objects_max)->name) == 0
               ? LIMIT_objects_max
               : LIMIT_object_cells_max;
}

/* Without a quota, the share follows from the cluster's limit. */
static void name_share(const json_t *room, const json_t *share, const struct room_refusal *refusal,
                       struct command_error *error)
{
    const bool is_grant = is_of_grants(refusal);
    const enum limit limit = limit_of_share(room, share, refusal);
    const char *what = is_grant ? "capabilities" : limit_info(limit)->what;
    const bool is_of_t0 = json_flag(share, "is_of_t0");

    if (json_u64(share, "depth") == 0)
        (void)command_reject(error, refusal->code,
                             "root %s has %llu %s below it, and the rest of %s=%llu is in use or "
                             "kept for other roots and for members' quotas",
                             json_text(share, "id"), (unsigned long long)json_u64(share, "used"),
                             what, limit_info(limit)->name, number(room, limit, "value"));
    else
        (void)command_reject(error, refusal->code,
                             "capability %s has %llu %s, and without a quota it gets no more than "
                             "it leaves free of %s=%llu; %s%s%s, or raise the limit",
                             json_text(share, "id"), (unsigned long long)json_u64(share, "used"),
                             what, limit_info(limit)->name, number(room, limit, "value"),
                             is_of_t0 ? "have T0 give it " : "have it granted with --",
                             is_grant ? "actors" : "leases",
                             is_of_t0 ? "_max in the consortium's file" : "-max");
    command_hint(error, "%-s", advise(room, limit).text);
}

static void name_places(const json_t *room, struct command_error *error)
{
    (void)command_reject(error, OUTCOME_LEASE_QUEUE_FULL,
                         "the capability has its share of the places for waiters, "
                         "which grow with leases_max=%llu",
                         number(room, LIMIT_leases_max, "value"));
    command_hint(error, "%-s", advise(room, LIMIT_leases_max).text);
}

/* The key may have no limit, if the lease is a session that keeps one for its leases. */
static void name_longest_ttl(const json_t *room, struct command_error *error)
{
    const uint64_t longest_ms = json_u64(room, "lease_ttl_max_ms");

    if (longest_ms == 0)
        return;
    (void)command_reject(error, OUTCOME_LEASE_TTL_TOO_LONG,
                         "your capability allows leases of at most %s",
                         duration_exactly(longest_ms).text);
    command_hint(error, "ask for --ttl %s or less, and renew the lease for as long as you need it",
                 duration_exactly(longest_ms).text);
}

bool full_room_is_cause(enum outcome code)
{
    return code == OUTCOME_STATE_FULL || code == OUTCOME_LEASE_SHARE_FULL ||
           code == OUTCOME_ACTOR_SHARE_FULL || code == OUTCOME_LEASE_QUEUE_FULL ||
           code == OUTCOME_OBJECT_SHARE_FULL || code == OUTCOME_LEASE_TTL_TOO_LONG;
}

void full_room_name(const json_t *room, const struct room_refusal *refusal,
                    struct command_error *error)
{
    const json_t *share = json_object_get(room, "full_share");

    if (json_object_get(room, "limits") == nullptr)
        return;
    if (refusal->code == OUTCOME_STATE_FULL)
        name_full_table(room, refusal, error);
    else if (refusal->code == OUTCOME_LEASE_TTL_TOO_LONG)
        name_longest_ttl(room, error);
    else if (refusal->code == OUTCOME_LEASE_QUEUE_FULL)
        name_places(room, error);
    else if (json_u64(share, "quota") != 0 && is_of_objects(refusal))
        name_object_quota(room, share, refusal, error);
    else if (json_u64(share, "quota") != 0)
        name_quota(room, share, refusal, error);
    else if (share != nullptr)
        name_share(room, share, refusal, error);
}

void full_room_explain(const struct target *target, const struct room_refusal *refusal,
                       struct command_error *error)
{
    struct command_error ignored = {0};
    char actor[2 * sizeof(struct key) + 1];
    json_t *room = nullptr;

    hex_encode(refusal->actor, sizeof(struct key), actor);
    json_t *args = json_pack("{s:s*, s:s, s:b, s:s*}", "namespace", refusal->space, "key", actor,
                             "leases", is_of_leases(refusal), "resource", refusal->resource);
    if (is_of_objects(refusal)) {
        json_object_set_new(args, "objects", json_true());
        (void)json_object_del(args, "resource"); /* a name may be longer than a resource */
        if (refusal->resource != nullptr)
            json_object_set_new(args, "name", json_string(refusal->resource));
    }
    if (ask(target, "room", args, &room, &ignored) == APM_OK)
        full_room_name(room, refusal, error);
    json_decref(args);
    json_decref(room);
}
