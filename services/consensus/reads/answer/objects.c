/* Leases, capabilities and actors, as executed here. */
#include "common/platform/json/json_field.h"
#include "services/consensus/reads/answer/answers.h"

#include <sodium.h>
#include <stdlib.h>

#include "common/platform/json/row_json.h"
#include "common/platform/os/log.h"
#include "services/consensus/authority/query/row_walk.h"
#include "services/consensus/query/query.h"

static void set_span(json_t *object, const char *name, struct span text)
{
    json_object_set_new(object, name, json_stringn((const char *)text.data, text.size));
}

static uint64_t rules_in_force(const struct reads *reads)
{
    return authority_parameters(replica_authority(reads->replica))->rules_version;
}

enum apm_err query_account(const struct reads *reads, struct query_args *args, struct buf *ret_body)
{
    struct actor_view found;
    struct key actor;
    uint64_t nonce;

    if (query_finds_it_loading(reads->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    if (!query_key(args, "actor", &actor)) {
        admin_error_body(ret_body, "actor: must be 64 hex digits of an ed25519 key", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    bool is_known = authority_find_actor(replica_authority(reads->replica), &actor, &found);
    /* A client that gets this answer gives up without sending its request. */
    if (!is_known && !key_is_zero(&actor))
        denials_log(&reads->clients->denials, replica_authority(reads->replica),
                    &(struct denial){&actor, .why = outcome_name(OUTCOME_UNKNOWN_ACTOR)});
    /* For a client that cannot draw a random number itself. This one is unused, and so
     * are those that follow it. Numbers in JSON are exact up to 53 bits. */
    randombytes_buf(&nonce, sizeof(nonce));
    nonce >>= 12;
    struct hash_text chain = hash_to_text(&reads->roster->genesis->chain);
    json_t *body =
        json_pack("{s:b,s:I,s:I,s:s}", "known", is_known, "next_nonce", (json_int_t)nonce, "height",
                  (json_int_t)reads->driver->view.committed.height, "chain_id", chain.text);
    json_set_u64(body, "rules_version", rules_in_force(reads));
    json_set_u64(body, "bundle_expiry_heights_max",
                 reads->roster->genesis->parameters.bundle_expiry_heights_max);
    return admin_body(body, ret_body);
}

/* The namespace asked about, `kernel` by default. */
static struct span space_of(struct query_args *args, char text[ID_BYTES_MAX + 1])
{
    if (!query_text(args, "namespace", text))
        memcpy(text, NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL));
    return span_of(text, strlen(text));
}

/* An empty list would hide a mistyped name. */
enum apm_err objects_check_space(const struct reads *reads, const char *name, struct buf *ret_body)
{
    char message[ID_BYTES_MAX + 32];

    if (authority_has_space(replica_authority(reads->replica), log_text(name)))
        return APM_OK;
    (void)snprintf(message, sizeof(message), "no namespace \"%s\"", name);
    admin_error_body(ret_body, message, "apm2 namespace list");
    return APM_ERR_NOT_FOUND;
}

bool objects_shows_row(const struct read_scope *scope, const struct row *row)
{
    if (row->table == ROWS_ACTORS) /* they belong to no namespace */
        return true;
    struct read_item item = {row->table == ROWS_LEASES ? SUBJECT_LEASE : SUBJECT_CAPABILITY,
                             .name = row->values[0].bytes};
    const struct span granter = row->values[ROW_CAPABILITY_GRANTER].bytes;
    if (row->table == ROWS_CAPABILITIES && granter.size == sizeof(item.key.b))
        memcpy(item.key.b, granter.data, granter.size);
    return read_right_allows(scope, &item);
}

/* Per answer: one that is full names the cursor to go on from as `next`. */
constexpr unsigned PAGE_OBJECTS_MAX = 1000;
constexpr unsigned PAGE_SLOTS_MAX = 65536;
#define PAGE_BYTES_MAX (JSON_BYTES_MAX - 16u * KIB) /* the last object goes beyond it */

/* An answer that is being written. */
struct page {
    const struct reads *reads;
    struct query_args *args;
    struct buf *body;
    uint32_t n_objects;
    uint32_t next; /* 0: there is no further page */
    uint64_t now_ms;
    const struct read_scope *scope;
};

static struct page page_begin(const struct reads *reads, struct query_args *args, const char *name,
                              struct buf *body)
{
    buf_printf(body, "{\"%s\":[", name);
    return (struct page){.reads = reads,
                         .args = args,
                         .body = body,
                         .now_ms = reads_state_ms(reads),
                         .scope = &reads->scope};
}

static void page_add(struct page *page, struct row row)
{
    row_judge_time(&row, page->now_ms);
    if (row_is_over(&row) || !objects_shows_row(page->scope, &row))
        return;
    row_json_append(&row, page->body);
    page->n_objects++;
}

static void page_fill(struct page *page, enum row_table table, struct span space)
{
    const struct row_search search = {
        .table = table, .space = space, .first_slot = (uint32_t)query_u64(page->args, "cursor", 0)};
    UNCLEARED struct row_walk walk;
    struct row row;

    row_walk_begin(&walk, replica_authority(page->reads->replica), &search, PAGE_SLOTS_MAX);
    while (page->n_objects < PAGE_OBJECTS_MAX && page->body->size < PAGE_BYTES_MAX &&
           row_walk_next(&walk, &row))
        page_add(page, row);
    page->next = row_walk_cursor(&walk);
}

/* Consumes `more`, the further members of the answer, which may be nullptr. */
static enum apm_err page_end(struct page *page, json_t *more)
{
    json_t *rest = json_pack("{s:I}", "height", (json_int_t)replica_height(page->reads->replica));

    if (more != nullptr)
        (void)json_object_update_new(rest, more);
    if (page->next != 0)
        json_set_u64(rest, "next", page->next);
    if (query_flag(page->args, "stale"))
        json_set_u64(rest, "age_ms", reads_age_ms(page->reads));
    char *text = json_dumps(rest, JSON_COMPACT | JSON_EMBED);
    bool fits = text != nullptr && buf_printf(page->body, "],%s}", text);
    free(text);
    json_decref(rest);
    return fits ? APM_OK : APM_ERR_TOO_LARGE;
}

constexpr unsigned WAITERS_SHOWN_MAX = 32;

/* Only on request: released clients compare whole answers, and a queue may change with each block.
 */
static json_t *queue_json(const struct authority *authority, const struct queue_name *name)
{
    struct place_view places[WAITERS_SHOWN_MAX];
    uint32_t n = authority_list_places(authority, name, places, WAITERS_SHOWN_MAX);
    json_t *list = json_array();

    for (uint32_t i = 0; i < n && i < WAITERS_SHOWN_MAX; i++) {
        json_t *place = json_object();
        set_span(place, "holder", places[i].holder);
        json_object_set_new(place, "lease_id", json_string(hash_to_text(&places[i].id).text));
        json_set_u64(place, "since_ms", places[i].since_ms);
        if (joint_name_is_set(&places[i].member))
            set_span(place, "member", joint_name_span(&places[i].member));
        json_array_append_new(list, place);
    }
    return json_pack("{s:I, s:o}", "waiters", (json_int_t)n, "queue", list);
}

enum apm_err query_leases(const struct reads *reads, struct query_args *args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    char name[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1];
    struct span space = space_of(args, name);
    struct lease_view lease;

    if (objects_check_space(reads, name, ret_body) != APM_OK)
        return APM_ERR_NOT_FOUND;
    struct page page = page_begin(reads, args, "leases", ret_body);
    if (!query_resource(args, resource)) {
        page_fill(&page, ROWS_LEASES, space);
        return page_end(&page, nullptr);
    }
    const struct queue_name queue = {space, log_text(resource)};
    if (authority_find_lease(authority, space, queue.resource, &lease) &&
        !(query_flag(args, "since_recovery") && authority_is_lease_recovered(authority, &lease)))
        page_add(&page, row_of_lease(&lease));
    return page_end(&page, query_flag(args, "queue") ? queue_json(authority, &queue) : nullptr);
}

enum apm_err query_capabilities(const struct reads *reads, struct query_args *args,
                                struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    char name[ID_BYTES_MAX + 1], id[ID_BYTES_MAX + 1];
    struct span space = space_of(args, name);
    struct capability_view capability;

    if (objects_check_space(reads, name, ret_body) != APM_OK)
        return APM_ERR_NOT_FOUND;
    struct page page = page_begin(reads, args, "capabilities", ret_body);
    if (!query_text(args, "id", id))
        page_fill(&page, ROWS_CAPABILITIES, space);
    else if (authority_find_capability(authority, space, log_text(id), &capability))
        page_add(&page, row_of_capability(&capability));
    return page_end(&page, nullptr);
}

enum apm_err query_full_share(const struct reads *reads, struct query_args *args,
                              struct buf *ret_body)
{
    char name[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1] = "";
    bool is_lease = query_resource(args, resource);
    struct capability_view capability;
    struct key actor;

    if (!query_key(args, "actor", &actor)) {
        admin_error_body(ret_body, "actor: must be 64 hex digits of an ed25519 key", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    const struct authority_question question = {
        .space = space_of(args, name),
        .actor = actor,
        .type = is_lease ? EVENT_LeaseIssued : EVENT_CapabilityGranted,
        .resource = span_of(resource, strlen(resource)),
    };
    struct page page = page_begin(reads, args, "full_share", ret_body);
    page.scope = &READ_SCOPE_ALL; /* only operators ask */
    if (authority_find_full_share(replica_authority(reads->replica), &question, &capability))
        page_add(&page, row_of_capability(&capability));
    return page_end(&page, nullptr);
}

enum apm_err query_lease_scope(const struct reads *reads, struct query_args *args,
                               struct buf *ret_body)
{
    char name[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1];
    struct authority_question question = {
        .space = space_of(args, name), .type = EVENT_LeaseIssued, .time_ms = reads_state_ms(reads)};
    uint32_t bytes;

    if (!query_key(args, "key", &question.actor) || !query_resource(args, resource)) {
        admin_error_body(ret_body, "key and resource: both must be given", nullptr);
        return APM_ERR_BAD_INPUT;
    }
    question.resource = span_of(resource, strlen(resource));
    json_t *body = json_object();
    if (authority_find_scope(replica_authority(reads->replica), &question, &bytes))
        json_set_u64(body, "prefix_bytes", bytes);
    if (query_flag(args, "terms")) {
        const uint64_t longest_ms =
            authority_longest_ttl_ms(replica_authority(reads->replica), &question);
        if (longest_ms != 0 && longest_ms < EVENT_TTL_MAX_MS)
            json_set_u64(body, "lease_ttl_max_ms", longest_ms);
        question.type = EVENT_LeaseRenewed;
        json_object_set_new(
            body, "may_renew",
            json_boolean(authority_may(replica_authority(reads->replica), &question)));
        json_set_u64(body, "rules_version", rules_in_force(reads));
    }
    return admin_body(body, ret_body);
}

enum apm_err query_actors(const struct reads *reads, struct query_args *args, struct buf *ret_body)
{
    struct page page = page_begin(reads, args, "actors", ret_body);
    struct actor_view actor;
    struct key key;

    if (!query_key(args, "key", &key))
        page_fill(&page, ROWS_ACTORS, span_of(nullptr, 0));
    else if (authority_find_actor(replica_authority(reads->replica), &key, &actor))
        page_add(&page, row_of_actor(&actor));
    return page_end(&page, nullptr);
}
