#include "services/cli/ops/etcd/import_check.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/pure/etcd/etcd_term.h"
#include "common/pure/governance/limit.h"
#include "common/pure/governance/rules.h"
#include "services/cli/ops/etcd/caller_read.h"
#include "services/cli/ops/etcd/caller_write.h"

constexpr unsigned SHOWN_MAX = 10;

/* ---- the caller ---- */

static bool has_right(const json_t *capability, const char *name)
{
    return rights_text_covers(log_text(json_text(capability, "rights")), log_text(name));
}

static void check_rights(struct move *move, const json_t *capability)
{
    const bool has_leases = move->source.n_leases > 0;
    struct command_error found = {0};
    struct etcd_name name;

    if (!has_right(capability, "object/write") ||
        (has_leases &&
         !(has_right(capability, "lease/issue") && has_right(capability, "lease/renew")))) {
        (void)command_fail(&found, APM_ERR_DENIED, "the caller %s may not write objects and leases",
                           move->caller.name);
        command_hint(&found, "import into a caller with the default rights: apm2 gateway add NAME");
    } else if (has_leases && !etcd_name_of_leases(move->prefix, &name)) {
        (void)command_fail(&found, APM_ERR_TOO_LARGE,
                           "the prefix of the caller %s leaves no room for the names of leases",
                           move->caller.name);
        command_hint(&found, "import into a caller with a shorter prefix: apm2 gateway add NAME");
    }
    move_add_obstacle(move, &found);
}

static void check_quota(struct move *move, const json_t *capability)
{
    const struct move_snapshot *source = &move->source;
    const uint64_t for_cells = (source->n_cells + 1) / OBJECT_CELLS_PER_LEASE + 1;
    const unsigned long long quota = json_u64(capability, "leases_max"),
                             least = source->n_leases > for_cells ? source->n_leases : for_cells;
    struct command_error found = {0};

    if (quota == 0 || quota >= least)
        return;
    (void)command_fail(&found, APM_ERR_REJECTED,
                       "the import needs --leases-max %llu, which also limits objects, and the "
                       "caller %s has %llu",
                       least, move->caller.name, quota);
    command_hint(&found, "apm2 gateway renew %s --leases-max %llu", move->caller.name, 2 * least);
    move_add_obstacle(move, &found);
}

static void check_ttls(struct move *move, const json_t *capability)
{
    const uint64_t limit_ms = json_u64(capability, "lease_ttl_max_ms");
    const bool is_limited = limit_ms != 0 && limit_ms < EVENT_TTL_MAX_MS;
    const long long max_s = (long long)(is_limited ? limit_ms / 1000 : ETCD_TTL_MAX_S);
    struct command_error found = {0};
    size_t n = 0;

    move->renewals.ttl_max_ms = is_limited ? limit_ms : EVENT_TTL_MAX_MS;
    move->renewals.margin_ms = min_u64(move->renewals.margin_ms, move->renewals.ttl_max_ms);
    for (size_t i = 0; i < move->source.n_leases; i++) {
        const struct move_lease *lease = &move->source.leases[i];
        if (lease->ttl_s <= max_s || n++ >= SHOWN_MAX)
            continue;
        (void)command_fail(&found, APM_ERR_TOO_LARGE,
                           "the lease %llx has a TTL of %lld s, and %s at most %lld s",
                           (unsigned long long)lease->id, (long long)lease->ttl_s,
                           is_limited ? "the caller's leases may last" : "a lease can last", max_s);
        command_hint(&found, "give its keys a shorter lease, and revoke this one in etcd");
        move_add_obstacle(move, &found);
    }
    if (n > SHOWN_MAX)
        (void)command_fail(&found, APM_ERR_TOO_LARGE, "%zu more leases last longer than %lld s",
                           n - SHOWN_MAX, max_s);
    move_add_obstacle(move, &found);
}

static void check_caller(struct move *move, struct command_error *error)
{
    json_t *answer = caller_read_ask(move, "capabilities",
                                     json_pack("{s:s, s:s}", "namespace", move->caller.space, "id",
                                               move->caller.grants.list[0].capability),
                                     error);
    const json_t *capability = json_array_get(json_object_get(answer, "capabilities"), 0);

    if (answer == nullptr)
        return;
    check_rights(move, capability);
    check_quota(move, capability);
    check_ttls(move, capability);
    json_decref(answer);
}

/* ---- the cluster ---- */

static void check_event_sizes(struct move *move)
{
    struct command_error found = {0};
    const char *first = nullptr;
    size_t n = 0;

    for (size_t i = 0; i < move->source.n_keys; i++) {
        const struct move_key *key = &move->source.keys[i];
        if (key->flaw == MOVE_NO_FLAW && !caller_write_takes(move, key) && n++ == 0)
            first = move_key_text(move, key->name);
    }
    if (n == 0)
        return;
    (void)command_fail(
        &found, APM_ERR_TOO_LARGE,
        "this cluster's genesis limits an event to %llu bytes, which is too little for %zu keys, "
        "such as %.200s",
        (unsigned long long)apm2_cluster_limits(move->reading->chain).lone_event_bytes_max, n,
        first);
    command_hint(&found, "make them smaller, or import into a cluster with the default limits");
    move_add_obstacle(move, &found);
}

static uint64_t less(uint64_t all, uint64_t present)
{
    return all > present ? all - present : 0;
}

/* What an earlier attempt has copied takes its room already. */
static struct move_snapshot still_needed(const struct move *move)
{
    const struct move_snapshot *source = &move->source, *target = &move->target;
    struct move_snapshot needed = {.n_keys = less(source->n_keys, target->n_keys),
                                   .n_bytes = source->n_bytes,
                                   .n_cells = less(source->n_cells, target->n_cells)};

    for (size_t i = 0; i < source->n_leases; i++)
        needed.n_leases += move_snapshot_lease(target, source->leases[i].id) == nullptr;
    return needed;
}

static json_t *ask_what_is_left(const struct move *move, struct command_error *error)
{
    return caller_read_ask(move, "room",
                           json_pack("{s:s, s:o, s:b}", "namespace", move->caller.space, "key",
                                     json_of_hex(apm2_key_public(move->key), sizeof(struct key)),
                                     "left", true),
                           error);
}

static void check_room(struct move *move, const json_t *parameters, struct command_error *error)
{
    json_t *left = ask_what_is_left(move, error);
    const struct move_snapshot needed = still_needed(move);
    struct command_error found = {0};

    if (error->err == APM_OK && import_room_check(&needed, parameters, left, &found) != APM_OK)
        move_add_obstacle(move, &found);
    json_decref(left);
}

enum apm_err import_check(struct move *move, struct import_room *ret_room,
                          struct command_error *ret_error)
{
    check_caller(move, ret_error);
    json_t *parameters = ret_error->err == APM_OK
                             ? caller_read_ask(move, "parameters", nullptr, ret_error)
                             : nullptr;
    if (parameters == nullptr)
        return ret_error->err;
    const uint64_t rules = json_u64(json_object_get(parameters, "parameters"), "rules_version");
    if (require_rules(rules, RULES_CLEAR_NUMBERS, ret_error) == APM_OK) {
        *ret_room = import_room_of(&move->source, parameters);
        check_event_sizes(move);
        check_room(move, parameters, ret_error);
    }
    json_decref(parameters);
    return ret_error->err;
}
