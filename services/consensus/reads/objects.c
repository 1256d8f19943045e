/* Leases, capabilities and actors, as executed here. */
#include "services/consensus/reads/reads.h"

#include <sodium.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

static void set_span(json_t *object, const char *name, struct span text)
{
    json_object_set_new(object, name, json_stringn((const char *)text.data, text.size));
}

static void set_key(json_t *object, const char *name, const struct key *key)
{
    char text[65];

    hex_encode(key->b, sizeof(key->b), text);
    json_object_set_new(object, name, json_string(text));
}

static void set_u64(json_t *object, const char *name, uint64_t value)
{
    json_object_set_new(object, name, json_integer((json_int_t)value));
}

static uint64_t rules_in_force(const struct reads *reads)
{
    return authority_parameters(replica_authority(reads->replica))->rules_version;
}

enum apm_err query_account(const struct reads *reads, struct span args, struct buf *ret_body)
{
    struct actor_view found;
    struct key actor;
    uint64_t nonce;

    if (query_finds_it_loading(reads->driver, ret_body))
        return APM_ERR_NOT_CURRENT;
    if (!query_key(args, "actor", &actor)) {
        admin_error_body(ret_body, "actor: must be 64 hex digits of an ed25519 key", NULL);
        return APM_ERR_BAD_INPUT;
    }
    bool is_known = authority_find_actor(replica_authority(reads->replica), &actor, &found);
    /* For a client that cannot draw a random number itself. This one is unused, and so
     * are those that follow it. Numbers in JSON are exact up to 53 bits. */
    randombytes_buf(&nonce, sizeof(nonce));
    nonce >>= 12;
    struct hash_text chain = hash_to_text(&reads->roster->genesis->chain);
    json_t *body =
        json_pack("{s:b,s:I,s:I,s:s}", "known", is_known, "next_nonce", (json_int_t)nonce, "height",
                  (json_int_t)reads->driver->view.committed.height, "chain_id", chain.text);
    set_u64(body, "rules_version", rules_in_force(reads));
    set_u64(body, "bundle_expiry_heights_max",
            reads->roster->genesis->parameters.bundle_expiry_heights_max);
    return admin_body(body, ret_body);
}

static json_t *lease_json(const struct lease_view *lease, uint64_t now_ms)
{
    json_t *json = json_object();
    struct hash_text id = hash_to_text(&lease->id);

    set_span(json, "resource", lease->resource);
    set_span(json, "holder", lease->holder);
    json_object_set_new(json, "state",
                        json_string(lease->expires_at_ms <= now_ms ? "ending" : "held"));
    set_u64(json, "issued_ms", lease->issued_at_ms);
    set_u64(json, "renewed_ms", lease->renewed_at_ms);
    set_u64(json, "expires_ms", lease->expires_at_ms);
    set_u64(json, "free_ms", lease->free_at_ms);
    set_u64(json, "ttl_ms", lease->ttl_ms);
    set_u64(json, "renewals", lease->n_renewals);
    set_key(json, "issuer", &lease->issuer);
    set_span(json, "capability", lease->capability);
    json_object_set_new(json, "id", json_string(id.text));
    set_u64(json, "token", lease->token);
    set_u64(json, "seq", lease->number);
    if (!hash_is_zero(&lease->session)) {
        struct hash_text session = hash_to_text(&lease->session);
        json_object_set_new(json, "session", json_string(session.text));
    }
    if (lease->n_members > 0)
        set_u64(json, "members", lease->n_members);
    if (lease->is_provisional)
        json_object_set_new(json, "provisional", json_true());
    return json;
}

/* The namespace asked about, `kernel` by default. */
static struct span space_of(struct span args, char text[ID_BYTES_MAX + 1])
{
    if (!query_text(args, "namespace", text))
        memcpy(text, NAMESPACE_KERNEL, sizeof(NAMESPACE_KERNEL));
    return span_of(text, strlen(text));
}

/* An empty list would hide a mistyped name. */
static enum apm_err refuse_space(const char *name, struct buf *ret_body)
{
    char message[ID_BYTES_MAX + 32];

    (void)snprintf(message, sizeof(message), "no namespace \"%s\"", name);
    admin_error_body(ret_body, message, "apm2 namespace list");
    return APM_ERR_NOT_FOUND;
}

/* Objects per answer: one that is full names the cursor to go on from as `next`. */
#define PAGE_OBJECTS_MAX 1000u
/* Clients choose the texts. In JSON one of their bytes may take six, and the rest of an object less
 * than this. */
#define ESCAPED_BYTES 6u
#define OBJECT_BYTES 640u
#define PAGE_BYTES_MAX (JSON_BYTES_MAX - 16u * KIB) /* the last object goes beyond it */

struct page {
    json_t *list;
    size_t bytes; /* at most, as text */
    uint32_t cursor;
    bool is_full;
    bool is_stale; /* nobody else was asked */
    json_t *extra; /* further members of the answer; NULL: none */
    uint64_t now_ms;
};

static struct page page_begin(const struct reads *reads, struct span args)
{
    return (struct page){.list = json_array(),
                         .cursor = (uint32_t)query_u64(args, "cursor", 0),
                         .is_stale = query_flag(args, "stale"),
                         .now_ms = reads_now_ms(reads)};
}

static bool page_has_room(struct page *page)
{
    page->is_full =
        json_array_size(page->list) >= PAGE_OBJECTS_MAX || page->bytes >= PAGE_BYTES_MAX;
    return !page->is_full;
}

static void page_add(struct page *page, json_t *object, size_t text_bytes)
{
    json_array_append_new(page->list, object);
    page->bytes += OBJECT_BYTES + ESCAPED_BYTES * text_bytes;
}

static enum apm_err page_done(const struct reads *reads, struct page *page, const char *name,
                              struct buf *ret_body)
{
    json_t *body = json_pack("{s:o,s:I}", name, page->list, "height",
                             (json_int_t)reads->driver->view.executed_height);

    if (page->extra != NULL)
        (void)json_object_update_new(body, page->extra);
    if (page->is_full)
        set_u64(body, "next", page->cursor);
    if (page->is_stale)
        set_u64(body, "age_ms", reads_age_ms(reads));
    return admin_body(body, ret_body);
}

/* Its holder stops at the end, and others have to wait a little longer. */
static void add_lease(struct page *page, const struct lease_view *lease)
{
    if (lease->free_at_ms > page->now_ms) /* READ 6 */
        page_add(page, lease_json(lease, page->now_ms),
                 lease->resource.size + lease->holder.size + lease->capability.size);
}

#define WAITERS_SHOWN_MAX 32u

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
        set_u64(place, "since_ms", places[i].since_ms);
        json_array_append_new(list, place);
    }
    return json_pack("{s:I, s:o}", "waiters", (json_int_t)n, "queue", list);
}

enum apm_err query_leases(const struct reads *reads, struct span args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    char name[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1];
    struct span space = space_of(args, name);

    if (!authority_has_space(authority, space))
        return refuse_space(name, ret_body);
    struct page page = page_begin(reads, args);
    struct lease_view lease;

    if (query_resource(args, resource)) {
        if (authority_find_lease(authority, space, span_of(resource, strlen(resource)), &lease))
            add_lease(&page, &lease);
        if (query_flag(args, "queue"))
            page.extra = queue_json(authority, &(struct queue_name){space, log_text(resource)});
    } else {
        while (page_has_room(&page) && authority_next_lease(authority, space, &page.cursor, &lease))
            add_lease(&page, &lease);
    }
    return page_done(reads, &page, "leases", ret_body);
}

static const char *state_text(const struct capability_view *capability, uint64_t now_ms)
{
    switch (capability->state) {
    case CAPABILITY_LIVE:
        return capability->expires_at_ms != 0 && capability->expires_at_ms <= now_ms ? "expired"
                                                                                     : "live";
    case CAPABILITY_ENDED_REVOKED:
        return "revoked";
    case CAPABILITY_ENDED_EXPIRED:
        return "expired";
    }
    return "unknown";
}

static json_t *capability_json(const struct capability_view *capability, uint64_t now_ms)
{
    json_t *json = json_object();

    set_span(json, "id", capability->id);
    set_span(json, "parent", capability->parent);
    set_key(json, "subject", &capability->subject);
    set_key(json, "granter", &capability->granter);
    set_span(json, "rights", rights_text(&capability->rights));
    set_span(json, "resource_prefix", capability->resource_prefix);
    set_u64(json, "expires_ms", capability->expires_at_ms);
    set_u64(json, "depth", capability->depth);
    json_object_set_new(json, "state", json_string(state_text(capability, now_ms)));
    set_u64(json, "leases", capability->n_leases);
    if (capability->leases_max != 0)
        set_u64(json, "leases_max", capability->leases_max);
    set_u64(json, "actors", capability->n_actors);
    if (capability->actors_max != 0)
        set_u64(json, "actors_max", capability->actors_max);
    return json;
}

static void add_capability(struct page *page, const struct capability_view *capability)
{
    page_add(page, capability_json(capability, page->now_ms),
             capability->id.size + capability->parent.size + capability->resource_prefix.size +
                 rights_text(&capability->rights).size);
}

enum apm_err query_capabilities(const struct reads *reads, struct span args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    char name[ID_BYTES_MAX + 1], id[ID_BYTES_MAX + 1];
    struct span space = space_of(args, name);

    if (!authority_has_space(authority, space))
        return refuse_space(name, ret_body);
    struct page page = page_begin(reads, args);
    struct capability_view capability;

    if (query_text(args, "id", id)) {
        if (authority_find_capability(authority, space, span_of(id, strlen(id)), &capability))
            add_capability(&page, &capability);
    } else {
        while (page_has_room(&page) &&
               authority_next_capability(authority, space, &page.cursor, &capability))
            add_capability(&page, &capability);
    }
    return page_done(reads, &page, "capabilities", ret_body);
}

enum apm_err query_full_share(const struct reads *reads, struct span args, struct buf *ret_body)
{
    char name[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1] = "";
    bool is_lease = query_resource(args, resource);
    struct page page = page_begin(reads, args);
    struct capability_view capability;
    struct key actor;

    if (!query_key(args, "actor", &actor)) {
        admin_error_body(ret_body, "actor: must be 64 hex digits of an ed25519 key", NULL);
        return APM_ERR_BAD_INPUT;
    }
    const struct authority_question question = {
        .space = space_of(args, name),
        .actor = actor,
        .type = is_lease ? EVENT_LeaseIssued : EVENT_CapabilityGranted,
        .resource = span_of(resource, strlen(resource)),
    };
    if (authority_find_full_share(replica_authority(reads->replica), &question, &capability))
        add_capability(&page, &capability);
    return page_done(reads, &page, "full_share", ret_body);
}

enum apm_err query_lease_scope(const struct reads *reads, struct span args, struct buf *ret_body)
{
    char name[ID_BYTES_MAX + 1], resource[EVENT_RESOURCE_MAX + 1];
    struct authority_question question = {
        .space = space_of(args, name), .type = EVENT_LeaseIssued, .time_ms = reads_now_ms(reads)};
    uint32_t bytes;

    if (!query_key(args, "key", &question.actor) || !query_resource(args, resource)) {
        admin_error_body(ret_body, "key and resource: both must be given", NULL);
        return APM_ERR_BAD_INPUT;
    }
    question.resource = span_of(resource, strlen(resource));
    json_t *body = json_object();
    if (authority_find_scope(replica_authority(reads->replica), &question, &bytes))
        set_u64(body, "prefix_bytes", bytes);
    /* Only on request: clients of 0.1.1 compare whole answers, also those of older nodes. */
    if (query_flag(args, "terms")) {
        question.type = EVENT_LeaseRenewed;
        json_object_set_new(
            body, "may_renew",
            json_boolean(authority_may(replica_authority(reads->replica), &question)));
        set_u64(body, "rules_version", rules_in_force(reads));
    }
    return admin_body(body, ret_body);
}

static const char *tier_text(enum actor_tier tier)
{
    switch (tier) {
    case ACTOR_TIER_NONE:
        return "";
    case ACTOR_TIER_2:
        return "T2";
    case ACTOR_TIER_3:
        return "T3";
    }
    return "";
}

static json_t *actor_json(const struct actor_view *actor)
{
    json_t *json = json_object();

    set_key(json, "key", &actor->key);
    json_object_set_new(json, "state", json_string(actor->is_rotated ? "rotated" : "in use"));
    json_object_set_new(json, "tier", json_string(tier_text(actor->tier)));
    set_u64(json, "capabilities", actor->n_capabilities);
    if (actor->is_rotated) {
        set_key(json, "successor", &actor->successor);
        set_u64(json, "rotated_ms", actor->rotated_at_ms);
    }
    return json;
}

enum apm_err query_actors(const struct reads *reads, struct span args, struct buf *ret_body)
{
    const struct authority *authority = replica_authority(reads->replica);
    struct page page = page_begin(reads, args);
    struct actor_view actor;
    struct key key;

    if (query_key(args, "key", &key)) {
        if (authority_find_actor(authority, &key, &actor))
            page_add(&page, actor_json(&actor), 0);
    } else {
        while (page_has_room(&page) && authority_next_actor(authority, &page.cursor, &actor))
            page_add(&page, actor_json(&actor), 0);
    }
    return page_done(reads, &page, "actors", ret_body);
}
