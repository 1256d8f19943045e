/*
 * Three members of a joint namespace share etcd's locks. bolt knows the others' leases before they
 * use them, and attacks through a gateway and with events of its own. Whoever is told that it holds
 * a lock has to have the oldest key of the queue, alone, for as long as its lease lasts.
 */
#include "common/pure/object/object_edit.h"
#include "tests/whole/etcd/requests.h"
#include "tests/whole/workloads/lab.h"

#define KV_SERVICE "/etcdserverpb.KV/"
#define LEASE_SERVICE "/etcdserverpb.Lease/"
#define ELECTION_SERVICE "/v3electionpb.Election/"
constexpr unsigned VICTIMS = 2;

struct victim {
    struct etcd_client *client;
    struct phrase key;
    struct hash grant; /* of its lease; zero if it has none, and then still uses the ID */
    bool uses_recipe;  /* of Go's package concurrency; otherwise the gateway queues for it */
    struct etcd_call campaign;
    int64_t held; /* its key's creation revision, once it was told that it holds the lock */
};

struct contest {
    struct phrase name;
    struct victim victims[VICTIMS];
    struct etcd_client *rival;
};

static const struct model_lease *lease_of(int64_t id)
{
    return model_lease(history_model(), run.joint_space,
                       span_of_text(phrase(JOINT_PREFIX "#etcd/%016" PRIx64, (uint64_t)id).text));
}

static void check_holder(const struct contest *contest, const struct victim *holder)
{
    const struct model *model = history_model();
    const struct model_lease *lease = lease_of(holder->client->lease);
    const struct phrase queue = phrase(JOINT_PREFIX "%s/", contest->name.text);
    const struct model_object *own = model_object(
        model, run.joint_space, span_of_text(phrase(JOINT_PREFIX "%s", holder->key.text).text));

    if (holder->held == 0 || lease == nullptr || !hash_eq(&lease->id, &holder->grant))
        return;
    trace_count("etcd checked", "locks among rivals");
    if (own == nullptr || own->fact.created != (uint64_t)holder->held ||
        !hash_eq(&own->fact.lease_id, &lease->id))
        violation("no interference", "%s holds a lock, but %s is not its key",
                  holder->client->caller->name, holder->key.text);
    EACH (other, model->objects)
        if (other != own && other->space == run.joint_space &&
            span_begins(other->fact.name, span_of_text(queue.text)) &&
            other->fact.created <= own->fact.created)
            violation("one holder", "%s holds a lock, but %.*s is not behind it", holder->key.text,
                      SPAN_ARGS(other->fact.name));
}

static void note_holder(struct victim *victim, int64_t created)
{
    if (hash_is_zero(&victim->grant) && lease_of(victim->client->lease) != nullptr &&
        !key_eq(&lease_of(victim->client->lease)->issuer, &victim->client->caller->key))
        violation("no interference", "%s gets a lock on a rival's lease", victim->key.text);
    victim->held = created;
}

/* A member may take a name or the room first. */
static void check_refusal(const struct etcd_call *call)
{
    call_check_failure(call, call_got(call, ERROR_DENIED) || call_got(call, ERROR_NO_LEASE) ||
                                 call_got(call, ERROR_NO_SPACE) ||
                                 call_got(call, "etcdserver: lease already exists") ||
                                 call_got(call, "mutex: session is expired"));
}

/* ---- requests that both sides send ---- */

static Etcd__GrantRequest *grant_of(int64_t id)
{
    Etcd__GrantRequest *request = NEW_MESSAGE(grant_request);

    request->id = id;
    request->ttl = draw_scale(4, 40);
    return request;
}

/* ---- the honest members ---- */

static void take_lease(struct victim *victim)
{
    struct etcd_client *client = victim->client;
    const struct etcd_call call =
        call_start(client, LEASE_SERVICE "LeaseGrant", grant_of(client->lease));

    if (call_await(&call, TYPE_OF(lease_response)) == nullptr)
        check_refusal(&call);
    const struct model_lease *lease = lease_of(client->lease);
    if (lease != nullptr && key_eq(&lease->issuer, &client->caller->key))
        victim->grant = lease->id;
}

static void try_recipe(const struct contest *contest, struct victim *victim)
{
    const struct etcd_call call =
        call_start(victim->client, KV_SERVICE "Txn",
                   recipe_of(contest->name.text, victim->key.text, victim->client->lease));
    const Etcd__TxnResponse *response = call_await(&call, TYPE_OF(txn_response));

    if (response == nullptr) {
        check_refusal(&call);
        return;
    }
    const int64_t created = response->succeeded
                                ? message_revision(response)
                                : response->responses[0]->response_range->kvs[0]->create_revision;
    if (response->responses[1]->response_range->kvs[0]->create_revision == created)
        note_holder(victim, created);
}

/* It campaigns once, and looks for the answer whenever it has a turn. */
static void try_campaign(const struct contest *contest, struct victim *victim)
{
    Etcd__CampaignRequest *request = NEW_MESSAGE(campaign_request);

    request->name = bytes_of(contest->name.text);
    request->lease = victim->client->lease;
    if (victim->campaign.rpc == nullptr)
        victim->campaign = call_start(victim->client, ELECTION_SERVICE "Campaign", request);
    const Etcd__CampaignResponse *response = call_receive(
        &victim->campaign, TYPE_OF(campaign_response), true_us + draw_scale(1, 2000) * MS);
    if (response != nullptr)
        note_holder(victim, response->leader->rev);
    else if (victim->held == 0 && victim->campaign.rpc->is_over)
        check_refusal(&victim->campaign);
}

static Etcd__CompactionRequest *compaction_of_present(void)
{
    Etcd__CompactionRequest *request = NEW_MESSAGE(compaction_request);

    request->revision =
        (int64_t)(history_model()->token_offset + history.of[run.joint_space].n_records);
    return request;
}

static void compact(struct etcd_client *client)
{
    const struct etcd_call call = call_start(client, KV_SERVICE "Compact", compaction_of_present());

    if (call_await(&call, TYPE_OF(header_response)) == nullptr)
        call_check_failure(&call, call_got(&call, ERROR_COMPACTED));
}

/* ---- the rival ---- */

/* Its answer does not matter, and the request may still be under way during the next turn. */
static void fire(const struct contest *contest, const char *method, const void *request,
                 const ProtobufCMessageDescriptor *type)
{
    const struct etcd_call call = call_start(contest->rival, method, request);

    (void)call_receive(&call, type, true_us + draw_scale(1, 4000) * MS);
    trace_count("etcd rival", phrase("%s %s", call.name, call.rpc->message).text);
    rpc_cancel(call.rpc);
}

static void plant_keys(const struct contest *contest, const struct victim *victim)
{
    const int64_t leases[] = {0, 0, contest->rival->lease, victim->client->lease};
    const int64_t lease = DRAW_FROM(leases);
    Etcd__TxnRequest *txn = NEW_MESSAGE(txn_request);

    for (const struct victim *any = contest->victims; any < contest->victims + VICTIMS; any++)
        if (any == victim || one_in(2))
            PUSH(txn, success, put_op(any->key.text, lease));
    fire(contest, KV_SERVICE "Txn", txn, TYPE_OF(txn_response));
}

static void remove_key(const struct contest *contest, const struct victim *victim)
{
    Etcd__DeleteRequest *removal = delete_of(bytes_of(victim->key.text));
    Etcd__ResignRequest *resign = NEW_MESSAGE(resign_request);

    resign->leader = NEW_MESSAGE(leader_key);
    resign->leader->key = removal->key;
    resign->leader->rev = victim->held;
    if (one_in(3)) {
        removal->key = bytes_of(contest->name.text);
        removal->range_end = bytes_of(phrase("%s0", contest->name.text).text);
    }
    if (one_in(3))
        fire(contest, ELECTION_SERVICE "Resign", resign, TYPE_OF(header_response));
    else
        fire(contest, KV_SERVICE "DeleteRange", removal, TYPE_OF(delete_response));
}

static void use_lease_id(const struct contest *contest, int64_t id)
{
    Etcd__LeaseId *request = NEW_MESSAGE(lease_id);

    request->id = id;
    if (one_in(2))
        fire(contest, LEASE_SERVICE "LeaseGrant", grant_of(id), TYPE_OF(lease_response));
    else if (one_in(3))
        fire(contest, LEASE_SERVICE "LeaseKeepAlive", request, TYPE_OF(lease_response));
    else
        fire(contest, LEASE_SERVICE "LeaseRevoke", request, TYPE_OF(header_response));
}

/* What no gateway sends: a lease for another member's caller, or any compacted revision. */
static void sign_event(const struct contest *contest, const struct victim *victim)
{
    const bool is_gift = one_in(2);
    const struct phrase lease =
        phrase(JOINT_PREFIX "#etcd/%016" PRIx64,
               (uint64_t)(is_gift ? victim->client : contest->rival)->lease);
    const struct phrase holder = hex_of(&victim->client->caller->key, sizeof(struct key));
    static struct object_edits edits = {.n = 1};
    uint8_t bytes[256];
    struct writer writer = writer_of(bytes, sizeof(bytes));

    edits.list[0] =
        (struct object_edit){OBJECT_PUT, .name = span_of_text(JOINT_PREFIX "!!compacted"),
                             .value = span_of_text(one_in(2) ? "0" : "99999999999999999999"),
                             .lease = span_of_text(one_in(2) ? lease.text : "")};
    object_edits_write(&edits, &writer);
    union event_payload payload = {.ObjectsChanged.changes = span_of(bytes, writer.size)};
    if (is_gift)
        payload.LeaseIssued = (struct payload_LeaseIssued){
            span_of_text(lease.text), span_of_text(holder.text), .ttl_ms = 20000};
    struct apm2_bundle *bundle =
        lab_make_bundle(run.joint_space, &contest->rival->caller->key,
                        is_gift ? EVENT_LeaseIssued : EVENT_ObjectsChanged, &payload);
    lab_send(run.joint_space, &bundle, 1);
}

static void attack(const struct contest *contest, const struct victim *victim)
{
    const uint32_t choice = draw(0, 9);

    if (choice < 3)
        plant_keys(contest, victim);
    else if (choice < 5)
        remove_key(contest, victim);
    else if (choice < 7)
        use_lease_id(contest, (one_in(3) ? contest->rival : victim->client)->lease);
    else if (choice < 8)
        fire(contest, KV_SERVICE "Txn",
             recipe_of(contest->name.text, victim->key.text, victim->client->lease),
             TYPE_OF(txn_response));
    else
        sign_event(contest, victim);
}

/* ---- a contest for one lock ---- */

static struct contest *begin(struct worker *worker)
{
    struct etcd_client **clients = (struct etcd_client **)worker->memory;
    struct contest *contest = mem_new(1, sizeof(*contest));

    if (clients == nullptr)
        worker->memory = clients = (struct etcd_client **)mem_new(VICTIMS + 1, sizeof(*clients));
    contest->name = unique_name();
    for (uint32_t i = 0; i <= VICTIMS; i++) {
        if (clients[i] == nullptr)
            clients[i] = client_new(worker, &gateway_callers[ACME_CALLER + i]);
        clients[i]->lease = (int64_t)(rng_next(choices()) >> 1) | 1;
    }
    for (uint32_t i = 0; i < VICTIMS; i++)
        contest->victims[i] = (struct victim){
            clients[i], phrase("%s/%" PRIx64, contest->name.text, (uint64_t)clients[i]->lease),
            .uses_recipe = !one_in(3)};
    contest->rival = clients[VICTIMS];
    return contest;
}

static void take_turn(struct contest *contest, struct victim *victim)
{
    if (one_in(2))
        attack(contest, victim);
    else if (one_in(8))
        compact(victim->client);
    else if (victim->uses_recipe)
        try_recipe(contest, victim);
    else
        try_campaign(contest, victim);
    for (uint32_t i = 0; i < VICTIMS; i++)
        check_holder(contest, &contest->victims[i]);
}

void step_etcd_rivals(struct worker *worker)
{
    for (uint32_t i = ACME_CALLER; i <= BOLT_CALLER; i++) {
        if (!join_consortium(&gateway_callers[i].key, JOINT_PREFIX))
            return;
    }
    if (one_in(3))
        (void)limit_reads();
    struct contest *contest = begin(worker);
    fire(contest, LEASE_SERVICE "LeaseGrant", grant_of(contest->rival->lease),
         TYPE_OF(lease_response));
    for (uint32_t i = 0; i < VICTIMS; i++) {
        if (one_in(2))
            attack(contest, &contest->victims[i]);
        take_lease(&contest->victims[i]);
    }
    for (uint32_t n = draw(4, 10); n > 0 && !worker->has_failed; n--)
        take_turn(contest, &contest->victims[draw(0, VICTIMS - 1)]);
    for (uint32_t i = 0; i < VICTIMS; i++)
        if (contest->victims[i].campaign.rpc != nullptr)
            rpc_cancel(contest->victims[i].campaign.rpc);
    free(contest);
}
