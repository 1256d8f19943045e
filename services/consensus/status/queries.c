#include "services/consensus/status/queries.h"

bool query_flag(struct span args, const char *name)
{
    json_t *owned = admin_args(args);
    bool flag = json_is_true(json_object_get(owned, name));

    json_decref(owned);
    return flag;
}

bool query_has(struct span args, const char *name)
{
    json_t *owned = admin_args(args);
    bool is_there = json_object_get(owned, name) != NULL;

    json_decref(owned);
    return is_there;
}

uint64_t query_u64(struct span args, const char *name, uint64_t fallback)
{
    json_t *owned = admin_args(args);
    const json_t *value = json_object_get(owned, name);
    uint64_t result = json_is_integer(value) && json_integer_value(value) >= 0
                          ? (uint64_t)json_integer_value(value)
                          : fallback;

    json_decref(owned);
    return result;
}

static bool copy_text(struct span args, const char *name, char *ret_text, size_t max)
{
    json_t *owned = admin_args(args);
    const json_t *value = json_object_get(owned, name);
    bool fits = json_is_string(value) && json_string_length(value) <= max;

    if (fits)
        memcpy(ret_text, json_string_value(value), json_string_length(value) + 1);
    json_decref(owned);
    return fits;
}

bool query_text(struct span args, const char *name, char ret_text[ID_BYTES_MAX + 1])
{
    return copy_text(args, name, ret_text, ID_BYTES_MAX);
}

bool query_resource(struct span args, char ret_resource[EVENT_RESOURCE_MAX + 1])
{
    return copy_text(args, "resource", ret_resource, EVENT_RESOURCE_MAX);
}

bool query_key(struct span args, const char *name, struct key *ret_key)
{
    char text[65];

    return copy_text(args, name, text, 64) && hex_decode(text, sizeof(ret_key->b), ret_key->b);
}

bool query_hash(struct span args, const char *name, struct hash *ret_hash)
{
    char text[65];

    return copy_text(args, name, text, 64) && hex_decode(text, sizeof(ret_hash->b), ret_hash->b);
}

static bool is_missing_or_fits(const json_t *args, const char *name, size_t bytes_max)
{
    const json_t *value = json_object_get(args, name);

    return value == NULL || (json_is_string(value) && json_string_length(value) <= bytes_max);
}

const char *query_filter_flaw(struct span args)
{
    json_t *owned = admin_args(args);
    const char *flaw = NULL;
    struct key key;

    if (args.size > 0 && !json_is_object(owned))
        flaw = "the arguments must be a JSON object, without NUL in any text";
    else if (!is_missing_or_fits(owned, "resource", EVENT_RESOURCE_MAX))
        flaw = "resource: must be a text of at most 256 bytes";
    else if (!is_missing_or_fits(owned, "namespace", ID_BYTES_MAX) ||
             !is_missing_or_fits(owned, "id", ID_BYTES_MAX))
        flaw = "namespace and id: must be texts of at most 64 bytes";
    else if (json_object_get(owned, "key") != NULL && !query_key(args, "key", &key))
        flaw = "key: must be 64 hex digits of an ed25519 key";
    json_decref(owned);
    return flaw;
}

bool query_finds_it_loading(const struct node *node, struct buf *ret_body)
{
    if (node->phase != NODE_LOADING)
        return false;
    admin_error_body(ret_body, "this node is still loading its blocks",
                     "try again shortly, or ask another node");
    return true;
}

bool query_comes_too_early(const struct node *node, struct span args, struct buf *ret_body)
{
    return query_flag(args, "loaded") && query_finds_it_loading(node, ret_body);
}

static void read_for(void *state, uint64_t ticket, enum read_subject subject, struct span args)
{
    reads_ask(state, &(struct asker){.ticket = ticket}, subject, args);
}

static void read_leases(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_LEASES, args);
}

static void read_capabilities(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_CAPABILITIES, args);
}

static void read_actors(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_ACTORS, args);
}

static void read_event(void *state, uint64_t ticket, struct span args)
{
    read_for(state, ticket, READ_EVENT, args);
}

static void approve(void *state, uint64_t ticket, struct span args)
{
    approve_begin(state, &(struct asker){.ticket = ticket}, args);
}

const struct admin_query node_queries[] = {
    {"status", "this node's view of consensus", query_status, NULL},
    {"validators", "the validators and who leads", query_validators, NULL},
    {"namespaces", "the namespaces, and how much stands in them", query_namespaces, NULL},
    {"parameters", "the parameters of genesis as they are now", query_parameters, NULL},
    {"siblings", "takes what the metrics exporter says of this node's other services",
     query_siblings, NULL},
    {"votes", "who voted for each of the last blocks", query_votes, NULL},
    {"trace", "when a block reached each stage here", query_trace, NULL},
    {"why", "what consensus is waiting for, and since when", query_why, NULL},
    {"transfer", "transfer leadership", query_transfer, NULL},
    {"account", "whether an actor is known, and a nonce it has not used", query_account, NULL},
    {"leases", "leases in force", NULL, read_leases},
    {"capabilities", "capabilities and their state", NULL, read_capabilities},
    {"full_share", "the capability that allows an actor no further lease or grant",
     query_full_share, NULL},
    {"actors", "actors' keys and their state", NULL, read_actors},
    {"approve", "approves a change of the validators with this node's key", NULL, approve},
    {"ignore", "takes no votes from a validator whose removal waits", query_ignore, NULL},
    {"invite", "makes or revokes an invitation to become a validator", query_invite, NULL},
    {"invited", "the cluster's genesis, for a node with an invitation", query_invited, NULL},
    {"join", "takes the card of a node with an invitation, and says how its request stands",
     query_join, NULL},
    {"judge_card", "whether a validator with this card could still be added", query_judge_card,
     NULL},
    {"epochs", "why each epoch may begin, and the newest validators' cards", query_epochs, NULL},
    {"learn", "takes newer epochs and cards from anybody, if they prove right", query_learn, NULL},
    {"recover", "goes on with the validators that T0 names, because the quorum is lost",
     query_recover, NULL},
    {"event_get", "outcome of a bundle or record", NULL, read_event},
    {NULL, NULL, NULL, NULL},
};
