/*
 * The library and etcd's clients contend for one lock. The check knows only what each client is
 * told: no grant begins while an earlier promise runs, and each has a higher token than the last.
 */
#include "tests/whole/etcd/kv.h"
#include "tests/whole/etcd/requests.h"
#include "tests/whole/etcd/writes.h"

#define LOCK "s"

static struct {
    uint64_t token, until_us;
    bool exists, is_of_etcd;
} holder;

static void note_grant(uint64_t token, uint64_t until_us, bool is_of_etcd)
{
    if (until_us <= true_us)
        return;
    if (holder.until_us > true_us)
        violation("one holder", "token %" PRIu64 " holds the lock beside token %" PRIu64, token,
                  holder.token);
    if (holder.exists && token <= holder.token)
        violation("growing tokens", "token %" PRIu64 " holds the lock after token %" PRIu64, token,
                  holder.token);
    situation("a lock passes from a lease to a key",
              holder.exists && is_of_etcd > holder.is_of_etcd);
    situation("a lock passes from a key to a lease", is_of_etcd < holder.is_of_etcd);
    holder = (typeof(holder)){token, until_us, true, is_of_etcd};
}

static void note_renewal(uint64_t token, uint64_t left_ms)
{
    if (left_ms > 0 && token < holder.token)
        violation("one holder", "token %" PRIu64 " is renewed after %" PRIu64 " has got the lock",
                  token, holder.token);
    if (token == holder.token)
        holder.until_us = most(holder.until_us, true_us + left_ms * MS);
}

static void note_release(uint64_t token)
{
    if (token == holder.token)
        holder.until_us = 0;
}

/* ---- the library ---- */

void step_shared_lock(struct worker *worker)
{
    const struct phrase resource = phrase("%s" LOCK, gateway_callers[MAIN_CALLER].space->prefix);
    struct apm2_lease_options options = {
        .size = sizeof(options), .resource = resource.text, .holder = "library"};

    options.is_standalone = one_in(2);
    options.ttl_ms = run.phase != PHASE_TROUBLE ? 10000 : draw_scale(2000, 8000);
    options.wait_ms = run.phase != PHASE_TROUBLE ? 60000 : one_in(3) ? 0 : draw_scale(500, 16000);
    options.timeout_ms = options.wait_ms + draw_timeout_ms();
    if (!worker_await(
            worker, "take the shared lock",
            apm2_call_take(worker->session, &options, worker_next_call(worker), &worker->detail),
            "LEASE_CONFLICT LEASE_LOST" NO_ROOM)) {
        worker->has_failed |= worker_got(worker, "LEASE_CONFLICT"); /* it must not starve */
        return;
    }
    struct apm2_held *held = apm2_call_held(worker->call);
    const uint64_t token = apm2_held_token(held), asked_us = true_us;
    note_grant(token, asked_us + apm2_held_left_ms(held) * MS, false);
    for (uint32_t n = draw(1, 6); n > 0; n--) {
        job_sleep(draw_scale(1, 1000) * MS);
        note_renewal(token, apm2_held_left_ms(held));
    }
    note_release(token);
    (void)worker_note(worker, "release", apm2_lease_release(&held, &worker->detail), "LEASE_LOST");
}

/* ---- etcd's clients ---- */

/* Returns the key's creation revision once it is the oldest, or 0. */
static int64_t follow_recipe(struct etcd_client *client, const char *key, uint64_t until_us)
{
    const Etcd__TxnRequest *recipe = recipe_of(LOCK, key, client->lease);
    const Etcd__TxnResponse *entered = kv_call(client, recipe);

    if (entered == nullptr)
        return 0;
    const Etcd__RangeResponse *oldest = entered->responses[1]->response_range;
    while (oldest != nullptr && oldest->n_kvs > 0 && true_us < until_us) {
        if (oldest->kvs[0]->create_revision == message_revision(entered))
            return message_revision(entered);
        situation("a key waits behind a stand-in", oldest->kvs[0]->lease == 0);
        job_sleep(draw_scale(10, 500) * MS);
        oldest = kv_call(client, recipe->success[1]->request_range);
    }
    return 0;
}

static int64_t campaign(struct etcd_client *client, const char *key)
{
    Etcd__CampaignRequest *request = NEW_MESSAGE(campaign_request);
    Etcd__PutRequest *entry = put_of(key, 0);

    request->name = bytes_of(LOCK);
    request->lease = entry->lease = client->lease;
    request->value = entry->value;
    const struct etcd_call call = call_start(client, "/v3electionpb.Election/Campaign", request);
    const Etcd__CampaignResponse *response = call_await(&call, TYPE_OF(campaign_response));
    writes_allow(&call, entry, NEVER);
    if (response != nullptr)
        return response->leader->rev;
    writes_allow(&call, delete_of(entry->key), NEVER);
    call_check_failure(&call, call_lacks_room(&call) ||
                                  (keyspace_may_lack_lease(client->space, client->lease) &&
                                   (call_got(&call, ERROR_NO_LEASE) ||
                                    call_got(&call, "mutex: session is expired"))));
    return 0;
}

void step_etcd_shared_lock(struct worker *worker)
{
    Etcd__GrantRequest *request = NEW_MESSAGE(grant_request);

    if (worker->memory == nullptr)
        worker->memory = client_new(worker, &gateway_callers[MAIN_CALLER]);
    struct etcd_client *client = worker->memory;
    request->ttl = draw(3, 10);
    const struct etcd_call call = call_start(client, "/etcdserverpb.Lease/LeaseGrant", request);
    const Etcd__LeaseResponse *granted = call_await(&call, TYPE_OF(lease_response));
    if (granted == nullptr) {
        call_check_failure(&call, call_lacks_room(&call));
        return;
    }
    client->lease = granted->id;
    const uint64_t until_us = call.began_us + (uint64_t)request->ttl * SECOND;
    const struct phrase key = phrase(LOCK "/%" PRIx64, (uint64_t)client->lease);
    const uint64_t token = (uint64_t)(one_in(2) ? follow_recipe(client, key.text, until_us)
                                                : campaign(client, key.text));
    if (token > 0) {
        note_grant(token, until_us, true);
        job_sleep(draw_scale(1, 2000) * MS);
    }
    if (one_in(6)) /* it has died */
        return;
    if (token > 0)
        note_release(token);
    (void)kv_call(client, delete_of(bytes_of(key.text)));
}
