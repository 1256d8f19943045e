/* Workloads on etcd's leases, and on the locks and elections that rest on them. Only the client
 * that was granted a lease revokes it, and no ID is granted again after its end. */
#include "tests/whole/etcd/kv.h"
#include "tests/whole/etcd/requests.h"
#include "tests/whole/etcd/writes.h"

#define LEASE_SERVICE "/etcdserverpb.Lease/"
#define ELECTION_SERVICE "/v3electionpb.Election/"
constexpr unsigned KEEP_ALIVES_MAX = 5;

static bool may_be_gone(const struct etcd_client *client)
{
    return keyspace_may_lack_lease(client->space, client->lease);
}

static bool was_gone_before(const struct etcd_call *call, int64_t id)
{
    const struct past_change *change = keyspace_lease_change(call->client->space, id);

    return change == nullptr ||
           (change->is->kind != LEASE_IS_GRANTED && change->executed_us < call->began_us);
}

static size_t count_leased_keys(const struct keys *keys, int64_t id)
{
    size_t n = 0;

    for (size_t i = 0; i < keys->n_kvs; i++)
        n += keys->kvs[i]->lease == id;
    return n;
}

/* ---- leases ---- */

static void check_term(const struct etcd_client *client, const Etcd__LeaseResponse *response,
                       int64_t ttl_s, uint64_t asked_ms)
{
    const uint64_t end_ms = keyspace_lease_end_ms(client->space, client->lease);

    if (response->id != client->lease || response->ttl != ttl_s)
        violation("etcd's leases", "the lease %" PRId64 " of %" PRId64 " s gets %s", client->lease,
                  ttl_s, message_text(response).text);
    if (end_ms < asked_ms + 1000 * (uint64_t)ttl_s)
        violation("etcd's leases", "%s, but it ends %" PRId64 " ms after the request",
                  message_text(response).text, (int64_t)(end_ms - asked_ms));
}

static bool grant(struct etcd_client *client, int64_t ttl_s)
{
    Etcd__GrantRequest request = ETCD__GRANT_REQUEST__INIT;

    request.ttl = ttl_s;
    request.id = one_in(2) ? (int64_t)(rng_next(choices()) >> 1) : 0;
    const struct etcd_call call = call_start(client, LEASE_SERVICE "LeaseGrant", &request);
    const Etcd__LeaseResponse *response = call_await(&call, TYPE_OF(lease_response));
    if (response == nullptr) {
        call_check_failure(&call, call_lacks_room(&call));
        return false;
    }
    client->lease = request.id != 0 ? request.id : response->id;
    check_term(client, response, ttl_s, call.began_wall_ms);
    return true;
}

/* Later keep-alives arrive while the renewal for an earlier one is under way. */
static void keep_alive(struct etcd_client *client, int64_t ttl_s)
{
    const struct etcd_call call = call_start(client, LEASE_SERVICE "LeaseKeepAlive", nullptr);
    const uint32_t n = draw(1, KEEP_ALIVES_MAX);
    Etcd__LeaseId request = ETCD__LEASE_ID__INIT;
    uint64_t asked_ms[KEEP_ALIVES_MAX] = {0};

    request.id = client->lease;
    for (uint32_t i = 0; i < n; i++) {
        asked_ms[i] = true_wall_ms();
        call_send(&call, &request);
        job_sleep(draw_scale(1, 400) * MS);
    }
    for (uint32_t i = 0; i < n; i++) {
        const Etcd__LeaseResponse *response = call_await(&call, TYPE_OF(lease_response));
        if (response == nullptr) {
            call_check_failure(&call, false);
            break;
        }
        if (response->ttl != 0 && was_gone_before(&call, client->lease))
            violation("etcd's leases", "an ended lease gets %s", message_text(response).text);
        if (response->ttl != 0 || !may_be_gone(client))
            check_term(client, response, ttl_s, asked_ms[i]);
    }
    rpc_cancel(call.rpc);
}

static bool has_these_keys(const struct keys *keys, const Etcd__TimeToLiveResponse *response)
{
    for (size_t i = 0; i < response->n_keys; i++) {
        const Etcd__KeyValue *kv = keys_find(keys, response->keys[i]);
        if (kv == nullptr || kv->lease != response->id)
            return false;
    }
    return count_leased_keys(keys, response->id) == response->n_keys;
}

static void look_up(struct etcd_client *client, int64_t ttl_s)
{
    Etcd__TimeToLiveRequest request = ETCD__TIME_TO_LIVE_REQUEST__INIT;

    request.id = client->lease;
    request.keys = true;
    const struct etcd_call call = call_start(client, LEASE_SERVICE "LeaseTimeToLive", &request);
    const Etcd__TimeToLiveResponse *response = call_await(&call, TYPE_OF(time_to_live_response));
    if (response == nullptr)
        call_check_failure(&call, false);
    if (response == nullptr || (response->ttl == -1 && may_be_gone(client)))
        return;
    const struct revision *state = keyspace_at(client->space, call.first_revision);
    while (state != nullptr && !has_these_keys(&state->keys, response))
        state = keyspace_after(client->space, state->number);
    if (state == nullptr || was_gone_before(&call, request.id) || response->id != request.id ||
        response->grantedttl != ttl_s || response->ttl < 0 || response->ttl > ttl_s)
        violation("etcd's leases", "a lease of %" PRId64 " s is not %s", ttl_s,
                  message_text(response).text);
}

static void list_leases(struct etcd_client *client)
{
    const struct etcd_call call =
        call_start(client, LEASE_SERVICE "LeaseLeases", NEW_MESSAGE(empty));
    const Etcd__LeasesResponse *response = call_await(&call, TYPE_OF(leases_response));
    bool has_own = false, has_ended = false;

    if (response == nullptr) {
        call_check_failure(&call, false);
        return;
    }
    for (size_t i = 0; i < response->n_leases; i++) {
        has_own |= response->leases[i]->id == client->lease;
        has_ended |= was_gone_before(&call, response->leases[i]->id);
    }
    if (has_ended || (!has_own && !may_be_gone(client)))
        violation("etcd's leases", "the leases are not %s", message_text(response).text);
}

static void revoke_lease(struct etcd_client *client)
{
    Etcd__LeaseId request = ETCD__LEASE_ID__INIT;

    request.id = client->lease;
    const struct etcd_call call = call_start(client, LEASE_SERVICE "LeaseRevoke", &request);
    const void *response = call_await(&call, TYPE_OF(header_response));
    const bool is_released =
        keyspace_lease_change(client->space, request.id)->is->kind == LEASE_IS_RELEASED;
    if (response == nullptr)
        call_check_failure(&call,
                           call_got(&call, ERROR_NO_LEASE) && may_be_gone(client) && !is_released);
    else if (!is_released ||
             count_leased_keys(&keyspace_at(client->space, message_revision(response))->keys,
                               request.id) > 0)
        violation("etcd's leases", "the revoked lease %" PRId64 " or its keys remain", request.id);
}

void step_etcd_lease(struct worker *worker)
{
    struct etcd_client *client = client_of(worker);
    const int64_t ttl_s = draw(2, 6);

    if (!grant(client, ttl_s))
        return;
    for (uint32_t n = draw(2, 8); n > 0 && !worker->has_failed; n--) {
        if (one_in(2))
            (void)kv_call(client, draw_request(client));
        else if (one_in(2))
            keep_alive(client, ttl_s);
        else if (one_in(3))
            list_leases(client);
        else
            look_up(client, ttl_s);
        job_sleep(draw_scale(1, 4000) * MS);
    }
    if (one_in(2))
        revoke_lease(client);
    if (!worker->has_failed && one_in(3))
        keep_alive(client, ttl_s);
}

/* ---- locks and elections, which share the queue below "l/" ---- */

/* The oldest key of the queue, at the revision of the call's response. */
static const Etcd__KeyValue *find_holder(const struct etcd_call *call, const void *response)
{
    const int64_t revision = message_revision(response);
    const struct keys *keys = &keyspace_at(call->client->space, revision)->keys;
    const Etcd__KeyValue *oldest = nullptr;

    if (revision < call->first_revision || revision > present_revision())
        violation("linearizable", "%s gets %s", call->name, message_text(response).text);
    for (size_t i = 0; i < keys->n_kvs; i++)
        if (span_begins(span_of_bytes(keys->kvs[i]->key), span_of_text("l/")) &&
            (oldest == nullptr || keys->kvs[i]->create_revision < oldest->create_revision))
            oldest = keys->kvs[i];
    return oldest;
}

static Etcd__PutRequest *entry_of(const struct etcd_client *client)
{
    Etcd__PutRequest *entry = put_of(phrase("l/%" PRIx64, (uint64_t)client->lease).text, 0);

    entry->lease = client->lease;
    return entry;
}

static void check_holder(const struct etcd_call *call, const void *response,
                         const Etcd__PutRequest *entry)
{
    const Etcd__KeyValue *holder = find_holder(call, response);

    if (holder == nullptr || bytes_order(holder->key, entry->key) != 0 ||
        bytes_order(holder->value, entry->value) != 0)
        violation("one holder", "%s gets %s, but the first in the queue is %s", call->name,
                  message_text(response).text, message_text(holder).text);
}

/* Whether the entry that holds the lock now was not the first in the queue when it was written. */
static bool has_waited(const struct etcd_call *call, const void *response)
{
    const int64_t entered = find_holder(call, response)->create_revision;
    const struct keys *keys = &keyspace_at(call->client->space, entered)->keys;

    for (size_t i = 0; i < keys->n_kvs; i++)
        if (span_begins(span_of_bytes(keys->kvs[i]->key), span_of_text("l/")) &&
            keys->kvs[i]->create_revision < entered)
            return true;
    return false;
}

static const void *await_turn(const struct etcd_call *call, const ProtobufCMessageDescriptor *type,
                              const Etcd__PutRequest *entry)
{
    const void *response = call_await(call, type);

    writes_allow(call, entry, NEVER);
    if (response != nullptr) {
        check_holder(call, response, entry);
        situation("a client gets a lock that another has held", has_waited(call, response));
        return response;
    }
    writes_allow(call, delete_of(entry->key), NEVER); /* the gateway withdraws the waiter */
    call_check_failure(
        call, call_lacks_room(call) ||
                  (may_be_gone(call->client) && (call_got(call, ERROR_NO_LEASE) ||
                                                 call_got(call, "mutex: session is expired"))));
    return nullptr;
}

static void leave_queue(struct etcd_client *client, const char *method, const void *request)
{
    const struct etcd_call call = call_start(client, method, request);
    const void *response = call_await(&call, TYPE_OF(header_response));
    const Etcd__KeyValue *holder = response != nullptr ? find_holder(&call, response) : nullptr;

    writes_allow(&call, delete_of(entry_of(client)->key), NEVER);
    if (response == nullptr)
        call_check_failure(&call, false);
    if (holder != nullptr && holder->lease == client->lease)
        violation("one holder", "%s leaves %s in the queue", call.name, message_text(holder).text);
}

static void hold_lock(struct etcd_client *client)
{
    Etcd__LockRequest lock = ETCD__LOCK_REQUEST__INIT;
    Etcd__UnlockRequest unlock = ETCD__UNLOCK_REQUEST__INIT;
    Etcd__PutRequest *entry = entry_of(client);

    entry->value.len = 0;
    lock.name = bytes_of("l");
    lock.lease = client->lease;
    const struct etcd_call call = call_start(client, "/v3lockpb.Lock/Lock", &lock);
    const Etcd__LockResponse *response = await_turn(&call, TYPE_OF(lock_response), entry);
    if (response == nullptr || one_in(3)) /* its next step then waits behind this lease */
        return;
    job_sleep(draw_scale(1, 2000) * MS);
    unlock.key = response->key;
    leave_queue(client, "/v3lockpb.Lock/Unlock", &unlock);
}

static void proclaim(struct etcd_client *client, Etcd__LeaderKey *leader)
{
    Etcd__ProclaimRequest request = ETCD__PROCLAIM_REQUEST__INIT;
    const Etcd__PutRequest *entry = entry_of(client);

    request.leader = leader;
    request.value = entry->value;
    const struct etcd_call call = call_start(client, ELECTION_SERVICE "Proclaim", &request);
    const void *response = call_await(&call, TYPE_OF(header_response));
    if (response != nullptr || call_is_undecided(&call))
        writes_allow(&call, entry, NEVER);
    if (response != nullptr)
        check_holder(&call, response, entry);
    else
        call_check_failure(&call, may_be_gone(client) && (call_got(&call, "election: not leader") ||
                                                          call_got(&call, ERROR_NO_LEASE)));
}

static void check_leader(const struct etcd_call *call, const Etcd__LeaderResponse *response)
{
    if (!message_eq(response->kv, find_holder(call, response)))
        violation("one holder", "the leader is not %s", message_text(response).text);
}

static void lead(struct etcd_client *client)
{
    Etcd__CampaignRequest campaign = ETCD__CAMPAIGN_REQUEST__INIT;
    Etcd__ResignRequest resign = ETCD__RESIGN_REQUEST__INIT;
    Etcd__LeaderRequest question = ETCD__LEADER_REQUEST__INIT;
    const Etcd__PutRequest *entry = entry_of(client);

    campaign.name = question.name = bytes_of("l");
    campaign.lease = client->lease;
    campaign.value = entry->value;
    const struct etcd_call observer = call_start(client, ELECTION_SERVICE "Observe", &question);
    const struct etcd_call call = call_start(client, ELECTION_SERVICE "Campaign", &campaign);
    const Etcd__CampaignResponse *response = await_turn(&call, TYPE_OF(campaign_response), entry);
    if (response != nullptr) {
        job_sleep(draw_scale(1, 4000) * MS);
        proclaim(client, response->leader);
        resign.leader = response->leader;
        leave_queue(client, ELECTION_SERVICE "Resign", &resign);
    }
    for (const void *seen;
         (seen = call_receive(&observer, TYPE_OF(leader_response), 0)) != nullptr;)
        check_leader(&observer, seen);
    rpc_cancel(observer.rpc);
    call_check_failure(&observer, false);
}

void step_etcd_lock(struct worker *worker)
{
    struct etcd_client *client = client_of(worker);

    if (!grant(client, draw(2, 6)))
        return;
    if (one_in(2))
        hold_lock(client);
    else
        lead(client);
}
