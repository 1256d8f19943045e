/* Reads a snapshot from the validators with several paged queries. Each take_ function copies
 * one page of an answer into the snapshot.
 *
 * The queries do not see one moment of the ledger, so the count of T0's changes is read first. A
 * proposal carries that count, and is rejected if T0 has changed anything since the reading
 * began. */
#include "services/cli/ops/consortium/snapshot.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/platform/schema/schema_row.h"
#include "common/pure/event/joint.h"
#include "common/pure/governance/parameter.h"
#include "services/cli/ops/base/listener.h"
#include "services/cli/ops/cluster/reading.h"
#include "services/cli/ops/cluster/session_key.h"
#include "services/cli/ops/governance/approved.h"

constexpr unsigned IDS_PER_QUERY = 64;

/* The arguments of snapshot_read, which all its parts need. */
struct source {
    const struct target *target;
    struct snapshot *snapshot;
    struct command_error *error;
    enum snapshot_extent extent;
};

/* Returns false if the page is malformed, or a further read has failed. */
typedef bool page_taker(const struct source *source, json_t *page);

/* Runs the query named `verb`, and passes each page of the answer to `take`. It takes ownership of
 * `args`. */
static bool read_pages(const struct source *source, const char *verb, json_t *args,
                       page_taker *take)
{
    struct reading reading = {.target = source->target, .request = {nullptr, verb, args}};
    bool is_good = true;

    (void)json_object_set_new(args, "namespace", json_string(source->snapshot->space));
    for (bool has_more = true; is_good && has_more;) {
        json_t *page = nullptr;
        is_good = reading_next(&reading, &page, source->error) == APM_OK && take(source, page);
        source->snapshot->is_confirmed &= page == nullptr || json_flag(page, "confirmed");
        /* The last page has no `next`, and json_object_set fails if the value is nullptr. */
        has_more = json_object_set(args, "cursor", json_object_get(page, "next")) == 0;
        json_decref(page);
    }
    if (!is_good && source->error->err == APM_OK)
        (void)command_fail(source->error, APM_ERR_FAILED,
                           "the answer to the query `%s` is malformed", verb);
    reading_end(&reading, nullptr);
    json_decref(args);
    return is_good;
}

/* Returns the row's string of this name, or "", and keeps it alive as long as the snapshot. */
static const char *keep_text(struct snapshot *snapshot, const json_t *row, const char *name)
{
    (void)json_array_append(snapshot->texts, json_object_get(row, name));
    return json_text(row, name);
}

static bool take_key(const json_t *row, const char *name, struct key *ret_key)
{
    return json_field_hex(row, name, sizeof(*ret_key), ret_key->b);
}

/* Notes which capabilities the reading key can see. The page's `sight` is "all", "grants" (its own
 * and the branches) or "own". It refuses "own", because a plan would miss the other members'
 * branches and grant them a second time. SNAPSHOT_WORK is exempt, because it serves to amend a
 * capability below the key's own. */
static bool take_visibility(const struct source *source, const json_t *page)
{
    const char *sight = json_text(page, "sight");

    source->snapshot->reads_by_prefix = text_eq(json_text(page, "reads"), READS_BY_PREFIX);
    source->snapshot->is_partial = source->snapshot->reads_by_prefix && !text_eq(sight, "all");
    if (!text_eq(sight, "own") || source->extent == SNAPSHOT_WORK)
        return true;
    (void)command_fail(source->error, APM_ERR_REJECTED,
                       "%s limits reads by prefix, and this key sees only its own capabilities",
                       source->snapshot->space);
    command_hint(source->error, "give a member's --key, or none on a validator's host");
    return false;
}

/* Takes the answer to the query `members`: whether the namespace is joint, the count of T0's
 * changes, and the cluster's validators and T0 keys. */
static bool take_governance(const struct source *source, json_t *page)
{
    struct electors *electors = &source->snapshot->electors;
    const json_t *rows = json_object_get(page, "validators");

    source->snapshot->is_joint = json_flag(page, "joint");
    source->snapshot->n_root_changes = json_u64(page, "root_changes");
    source->snapshot->voids = json_object_get(page, "voids");
    (void)json_array_append(source->snapshot->texts, source->snapshot->voids);
    /* Approvals expire by the cluster's time, so that time is kept if it is well ahead of our
     * clock. */
    if (json_u64(page, "time_ms") > clock_wall_ms() + TIME_AHEAD_MAX_MS)
        electors->block_time_ms = json_u64(page, "time_ms");
    for (uint32_t *n = &electors->n_validators; *n < json_array_size(rows); ++*n)
        if (*n == VALIDATORS_MAX ||
            !take_key(json_array_get(rows, *n), "key", &electors->validators[*n]) ||
            !json_field_text(json_array_get(rows, *n), "id", electors->ids[*n],
                             sizeof(electors->ids[*n])))
            return false;
    return take_visibility(source, page) &&
           proposal_read_t0(json_object_get(page, "t0"), &electors->t0);
}

static bool take_parameters(const struct source *source, json_t *page)
{
    const json_t *values = json_object_get(page, "parameters");

    source->snapshot->rules = json_u64(values, "rules_version");
    source->snapshot->block_cost_max = json_u64(values, "block_cost_max");
    /* Every live capability also reserves the place of one actor, so the lower of the two limits
     * applies, and the use of actors_max counts against it. */
    source->snapshot->n_free_slots =
        minus_u64(min_u64(json_u64(values, "actors_max"), json_u64(values, "capabilities_max")),
                  json_u64(json_object_get(page, "used"), "actors_max"));
    for (enum limit limit = 0; limit < LIMITS; limit++) {
        const char *name = limit_info(limit)->name;
        const json_t *promised = json_object_get(json_object_get(page, "promised"), name);
        source->snapshot->limits[limit] = (struct snapshot_limit){
            json_u64(values, name), json_u64(json_object_get(page, "used"), name),
            json_u64(promised, "quotas"), json_u64(promised, "unused")};
    }
    return true;
}

static bool take_capabilities(const struct source *source, json_t *page)
{
    struct snapshot *snapshot = source->snapshot;
    const json_t *rows = json_object_get(page, "capabilities");

    snapshot->capabilities =
        mem_resize(snapshot->capabilities, (snapshot->n_capabilities + json_array_size(rows) + 1) *
                                               sizeof(struct snapshot_capability));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        struct snapshot_capability *capability =
            &snapshot->capabilities[snapshot->n_capabilities++];
        *capability = (struct snapshot_capability){
            .id = keep_text(snapshot, row, "id"),
            .parent = keep_text(snapshot, row, "parent"),
            .depth = json_u64(row, "depth"),
            .terms = {keep_text(snapshot, row, "resource_prefix"),
                      keep_text(snapshot, row, "rights"), json_u64(row, "leases_max"),
                      json_u64(row, "actors_max"), json_u64(row, "lease_ttl_max_ms")},
            .is_live = text_eq(json_text(row, "state"), "live"),
            .expires_ms = json_u64(row, "expires_ms"),
            .n_below = json_u64(row, "actors"),
            .member = keep_text(snapshot, row, "member"),
        };
        /* An ended capability without a parent has had its leases released. They may still be
         * counted until the validators have removed them, but they are over. */
        capability->n_leases =
            capability->is_live || capability->parent[0] != 0 ? json_u64(row, "leases") : 0;
        if (!take_key(row, "subject", &capability->subject))
            return false;
    }
    return true;
}

static bool take_approved_keys(const struct source *source, json_t *page)
{
    struct snapshot *snapshot = source->snapshot;

    for (size_t i = 0; i < snapshot->n_branches; i++)
        (void)take_key(json_object_get(page, "approved_keys"), snapshot->branches[i].id,
                       &snapshot->branches[i].approved_key);
    return true;
}

/* Reads and links the capabilities. In a joint namespace it then asks, in batches, for each
 * branch's `approved_key`, which the list of capabilities lacks. */
static bool read_capabilities(const struct source *source)
{
    struct snapshot *snapshot = source->snapshot;
    bool is_good = read_pages(source, "capabilities", json_object(), take_capabilities);

    snapshot_link(snapshot);
    for (size_t i = 0; is_good && snapshot->is_joint && i < snapshot->n_branches;) {
        json_t *ids = json_array();
        while (i < snapshot->n_branches && json_array_size(ids) < IDS_PER_QUERY)
            (void)json_array_append_new(ids, json_string(snapshot->branches[i++].id));
        is_good = read_pages(source, "members", json_pack("{s:o}", "ids", ids), take_approved_keys);
    }
    return is_good;
}

static bool take_rotations(const struct source *source, json_t *page)
{
    struct snapshot *snapshot = source->snapshot;
    const json_t *rows = json_object_get(page, "actors");

    snapshot->rotations =
        mem_resize(snapshot->rotations, (snapshot->n_rotations + json_array_size(rows) + 1) *
                                            sizeof(struct snapshot_rotation));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        struct snapshot_rotation *rotation = &snapshot->rotations[snapshot->n_rotations];
        /* Only the row of a replaced key has a `successor`. The other rows are skipped. */
        snapshot->n_rotations += take_key(json_array_get(rows, i), "key", &rotation->from) &&
                                 take_key(json_array_get(rows, i), "successor", &rotation->to);
    }
    return true;
}

static bool take_leases(const struct source *source, json_t *page)
{
    struct snapshot *snapshot = source->snapshot;
    const json_t *rows = json_object_get(page, "leases");

    snapshot->leases =
        mem_resize(snapshot->leases, (snapshot->n_leases + json_array_size(rows) + 1) *
                                         sizeof(struct snapshot_lease));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        struct snapshot_lease *lease = &snapshot->leases[snapshot->n_leases++];
        *lease =
            (struct snapshot_lease){.resource = keep_text(snapshot, row, "resource"),
                                    .holder = keep_text(snapshot, row, "holder"),
                                    .ttl_ms = json_u64(row, "ttl_ms"),
                                    .payer = snapshot_find(snapshot, json_text(row, "capability"))};
        (void)json_field_hex(row, "session", sizeof(lease->session), lease->session.b);
        if (!take_key(row, "issuer", &lease->issuer) ||
            !json_field_hex(row, "id", sizeof(lease->id), lease->id.b))
            return false;
    }
    return true;
}

/* Appends one type to the snapshot, in the room that take_versions has allocated. */
static bool take_definition(const struct source *source, json_t *page)
{
    struct snapshot *snapshot = source->snapshot;
    const json_t *version = json_array_get(json_object_get(page, "definitions"), 0);
    struct snapshot_type *type = &snapshot->types[snapshot->n_types];
    struct schema_row row;

    if (!schema_row_of_version(snapshot->space, version, &row))
        return version == nullptr; /* the type was dropped after it was listed */
    uint8_t *bytes = schema_row_take_definition(&row, version);
    const bool is_read =
        bytes != nullptr &&
        definition_of_bytes(span_of(bytes, row.size), &type->definition, nullptr) == APM_OK;
    free(bytes);
    type->prefix = keep_text(snapshot, version, "prefix");
    type->is_of_t0 = key_eq(&row.registered_by, &joint_root_key);
    snapshot->n_types += is_read;
    return is_read;
}

/* The page lists type versions without their definitions. For the newest version of each type, a
 * further query fetches the definition. */
static bool take_versions(const struct source *source, json_t *page)
{
    struct snapshot *snapshot = source->snapshot;
    const json_t *rows = json_object_get(page, "definitions");

    snapshot->types = mem_resize(snapshot->types, (snapshot->n_types + json_array_size(rows) + 1) *
                                                      sizeof(struct snapshot_type));
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (json_flag(row, "newest") &&
            !read_pages(
                source, "definitions",
                json_pack("{s:s, s:b}", "resource", json_text(row, "prefix"), "groups", true),
                take_definition))
            return false;
    }
    return true;
}

static bool holds_any(const struct snapshot *snapshot, const struct key *key)
{
    for (size_t i = 0; i < snapshot->n_capabilities; i++)
        if (snapshot->capabilities[i].is_live && key_eq(&snapshot->capabilities[i].subject, key))
            return true;
    return false;
}

static bool take_names(const struct source *source, json_t *page)
{
    struct snapshot *snapshot = source->snapshot;
    const json_t *rows = json_object_get(page, "key_names");
    struct key key;

    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        (void)json_object_set(snapshot->names, json_text(row, "key"), json_object_get(row, "name"));
        (void)json_object_set(snapshot->name_members, json_text(row, "key"),
                              json_object_get(row, "member"));
        /* A row has `current_key` if the named key has been rotated since. */
        snapshot->n_names_in_use +=
            (take_key(row, "current_key", &key) || take_key(row, "key", &key)) &&
            holds_any(snapshot, &key);
    }
    return true;
}

/* Reads the names of keys, and ignores a failure. A member that keeps renaming its workers can
 * prevent the validators from giving the same answer, and must not block all plans that way. */
static void read_names(struct source source)
{
    source.error = &(struct command_error){0};
    (void)read_pages(&source, "key_names", json_object(), take_names);
}

static bool read_all(const struct source *source)
{
    const enum snapshot_extent extent = source->extent;

    if (!read_pages(source, "members", json_object(), take_governance) ||
        !read_pages(source, "parameters", json_object(), take_parameters) ||
        !read_capabilities(source))
        return false;
    if (extent == SNAPSHOT_CAPABILITIES)
        return true;
    if (extent == SNAPSHOT_WORK)
        return read_pages(source, "leases", json_object(), take_leases);
    read_names(*source);
    return read_pages(source, "actors", json_object(), take_rotations) &&
           read_pages(source, "definitions", json_pack("{s:b}", "groups", true), take_versions) &&
           (extent != SNAPSHOT_ALL || read_pages(source, "leases", json_object(), take_leases));
}

enum apm_err snapshot_read(const struct target *target, const char *space,
                           enum snapshot_extent extent, struct snapshot *snapshot,
                           struct command_error *ret_error)
{
    const struct source source = {target, snapshot, ret_error, extent};
    struct apm2_key *key = nullptr;
    struct apm2_error_detail why;
    struct cluster cluster;

    *snapshot = (struct snapshot){.space = space,
                                  .is_confirmed = true,
                                  .names = json_object(),
                                  .name_members = json_object(),
                                  .key_members = json_object(),
                                  .texts = json_array()};
    if (cluster_open(target, &cluster, ret_error) != APM_OK)
        return ret_error->err;
    if (cluster.actor_key[0] != 0 && !session_key_read(&cluster, &key, &why) &&
        target->key != nullptr)
        return command_fail_detail(ret_error, &why);
    apm2_key_close(&key); /* it was read only to unlock it, and to report a bad --key */
    const bool is_read = read_all(&source);
    /* Refuse a cluster whose rules are too old for this program to change anything. The export,
     * which alone uses SNAPSHOT_WITHOUT_LEASES, changes nothing and is exempt. */
    if (is_read && extent != SNAPSHOT_WITHOUT_LEASES &&
        require_served_rules(snapshot->rules, ret_error) != APM_OK)
        return ret_error->err;
    if (is_read && !snapshot->is_confirmed)
        tell_note("note: not confirmed, this is the word of one node; with a member's --key, other "
                  "validators confirm it");
    /* Without a node on this host (no run_dir), only an actor's key can read. */
    if (!is_read && cluster.nodes[0].run_dir[0] == 0 &&
        (ret_error->err == APM_ERR_DENIED || cluster.actor_key[0] == 0))
        command_hint(ret_error, ACTS_NO_ACTOR_HINT);
    return is_read ? APM_OK : ret_error->err;
}

enum apm_err snapshot_read_member(const struct target *target, const struct key *key,
                                  struct snapshot *snapshot, struct command_error *ret_error)
{
    const struct hash_text hex = key_hex(key);
    json_t *args = json_pack("{s:s, s:s}", "namespace", snapshot->space, "key", hex.text);
    json_t *answer = read_answer(target, "key_member", args, ret_error);

    (void)json_object_set_new(snapshot->key_members, hex.text, answer);
    return answer != nullptr ? APM_OK : ret_error->err;
}
