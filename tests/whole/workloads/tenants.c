/* A new key gets a narrow capability, uses it, and loses it. Then it may no longer read. */
#include "common/platform/keys/keygen.h"
#include "common/pure/event/rotation.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/workloads/worker.h"

/* A block's time and the nodes' clocks may be this far from the true time. */
constexpr unsigned CLOCKS_MS = 1500;
/* A node that lags may not know the key yet, and the capability may end at any moment. */
#define NO_RIGHTS                                                                                  \
    "DENIED REJECTED NO_RIGHT UNKNOWN_ACTOR CAPABILITY_EXPIRED CAPABILITY_NOT_FOUND "              \
    "CAPABILITY_REVOKED KEY_ROTATED_AWAY" NO_ROOM

struct tenant {
    struct phrase name, path;
    struct key key;
};

static struct tenant tenant_new(void)
{
    struct tenant tenant = {.name = unique_name()};

    tenant.path = phrase("/%s.pem", tenant.name.text);
    MUST(key_new(tenant.path.text, nullptr, &tenant.key, nullptr) == APM_OK);
    return tenant;
}

static struct phrase grant_fields(const struct tenant *tenant)
{
    return phrase("'capability_id':'%s','subject':'%s','resource_prefix':'t/','rights':['lease/"
                  "*','capability/delegate','key/rotate']",
                  tenant->name.text, hex_of(&tenant->key, sizeof(struct key)).text);
}

struct phrase rotation_fields(const struct key *old, const struct key *next)
{
    uint8_t statement[ROTATION_BYTES];

    rotation_statement(&(struct rotation){run.genesis->chain, *old, *next}, statement);
    const struct sig possession = fake_sign(next, span_of(statement, sizeof(statement)));
    return phrase("'new_key':'%s','possession':'%s'", hex_of(next, sizeof(*next)).text,
                  hex_of(&possession, sizeof(possession)).text);
}

/* The new key takes the place of the old one's file, where the session finds it. */
static void rotate(struct worker *worker, const struct tenant *tenant)
{
    const struct tenant next = tenant_new();

    if (worker_apply(worker, "KeyRotated", rotation_fields(&tenant->key, &next.key).text,
                     NO_RIGHTS))
        MUST(rename(next.path.text, tenant->path.text) == 0);
}

static void take_and_leave(struct worker *worker)
{
    const struct phrase resource = phrase("t/%s", unique_name().text);
    const struct apm2_wish wish = {.resource = resource.text, .holder = "tenant"};
    const uint64_t n_records = history.of[KERNEL].n_records;
    struct apm2_held *held = nullptr;

    if (!worker_note(worker, "take as a tenant",
                     apm2_lease_take(worker->session, &wish, &held, &worker->detail),
                     "LEASE_LOST " NO_RIGHTS))
        return;
    (void)check_grant(resource.text, wish.holder, apm2_held_token(held), n_records);
    apm2_held_leave(&held);
}

static void act_as(struct worker *worker, const struct tenant *tenant,
                   void (*act)(struct worker *, const struct tenant *))
{
    struct apm2_session *own = worker->session;

    worker->session = worker_open_session(tenant->path.text);
    act(worker, tenant);
    apm2_session_close(&worker->session);
    worker->session = own;
}

static void use_rights(struct worker *worker, const struct tenant *tenant)
{
    if (one_in(3)) {
        const struct tenant delegate = tenant_new();
        if (worker_apply(
                worker, "CapabilityDelegated",
                phrase("'from':'%s',%s", tenant->name.text, grant_fields(&delegate).text).text,
                NO_RIGHTS) &&
            run.phase == PHASE_TROUBLE)
            act_as(worker, &delegate, use_rights);
    }
    if (one_in(4))
        rotate(worker, tenant);
    for (uint32_t n = draw(0, 3); n > 0 && !worker->has_failed; n--)
        take_and_leave(worker);
    if (one_in(3) &&
        worker_apply(worker, "LeaseIssued",
                     phrase("'resource':'other','holder':'thief','ttl_ms':1000").text, NO_RIGHTS))
        violation("rights", "%s takes a lease outside its prefix", tenant->name.text);
}

static void expect_no_reading(struct worker *worker, const struct tenant *tenant)
{
    if (worker_ask(worker, "leases", phrase("{'resource':'t/x','confirmed':true}").text,
                   "DENIED") != nullptr)
        violation("rights", "%s reads after its capability has expired", tenant->name.text);
}

void step_tenant(struct worker *worker)
{
    const struct tenant tenant = tenant_new();
    const uint32_t ttl_ms = draw(500, 5000);

    if (!worker_apply(worker, "CapabilityGranted",
                      phrase("%s,'ttl_ms':%u%s", grant_fields(&tenant).text, ttl_ms,
                             one_in(2) ? ",'leases_max':3,'actors_max':1" : "")
                          .text,
                      NO_ROOM))
        return;
    const uint64_t over_us = true_us + (ttl_ms + CLOCKS_MS) * MS;
    if (!one_in(3))
        act_as(worker, &tenant, use_rights);
    if (one_in(3)) {
        (void)worker_apply(worker, "CapabilityRevoked",
                           phrase("'capability_id':'%s','release_leases':1", tenant.name.text).text,
                           "CAPABILITY_EXPIRED CAPABILITY_NOT_FOUND CAPABILITY_REVOKED");
        return;
    }
    job_wait(nullptr, over_us);
    act_as(worker, &tenant, expect_no_reading);
}

static void expect_no_writing(struct worker *worker, const struct tenant *tenant)
{
    const struct apm2_change change = {.name = "t/x", .value = "x", .value_size = 1};
    uint64_t revision = 0;

    if (worker_note(worker, "put as a stranger",
                    apm2_object_put(worker->session, &change, APM2_ANY_REVISION, &revision,
                                    &worker->detail),
                    "UNKNOWN_ACTOR DENIED"))
        violation("rights", "%s writes without a capability", tenant->name.text);
}

/* All honest nodes refuse a key that never had a right, and the client has to learn their reason.
 */
void step_stranger(struct worker *worker)
{
    const struct tenant stranger = tenant_new();

    act_as(worker, &stranger, expect_no_writing);
}
