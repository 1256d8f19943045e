/*
 * A greedy tenant queues many costly bundles, from one key or from many. Then the worker's own key
 * sends some that cost as much. checkers/turns.c judges how long each of them waits.
 */
#include "common/platform/keys/keygen.h"
#include "tests/whole/workloads/worker.h"

constexpr unsigned KEYS_MAX = 40;
constexpr unsigned BUNDLES_MAX = 100;
constexpr unsigned OWN_BUNDLES = 3;

struct neighbour {
    struct phrase name;
    struct apm2_cluster *cluster;
    struct apm2_key *keys[KEYS_MAX];
    struct apm2_bundle *bundles[BUNDLES_MAX + OWN_BUNDLES];
    uint32_t n_keys, n_bundles;
};

/* Makes a key, and returns the fields of a grant to it. */
static struct phrase add_key(struct neighbour *neighbour)
{
    const struct phrase path = phrase("/%s-%u.pem", neighbour->name.text, neighbour->n_keys);
    struct key key;

    MUST(key_new(path.text, nullptr, &key, nullptr) == APM_OK &&
         apm2_key_read(path.text, &neighbour->keys[neighbour->n_keys++], nullptr));
    return phrase("'capability_id':'%s-%u','subject':'%s','rights':['*/*'],'ttl_ms':%u",
                  neighbour->name.text, neighbour->n_keys, hex_of(&key, sizeof(key)).text,
                  neighbour->n_keys == 1 ? 40000 : 30000);
}

static void add_bundle(struct neighbour *neighbour, const struct apm2_key *key, const char *json)
{
    struct apm2_event *event = nullptr;

    MUST(apm2_event_new(neighbour->cluster, json, strlen(json), &event, nullptr));
    const struct apm2_event *const events[] = {event};
    struct apm2_draft draft = {.nonce = apm2_nonce(), .events = events, .n_events = 1};
    draft.expiry_height = history.height + run.genesis->parameters.bundle_expiry_heights_max / 2;
    MUST(apm2_bundle_new(neighbour->cluster, key, &draft,
                         &neighbour->bundles[neighbour->n_bundles++], nullptr));
    apm2_event_free(&event);
}

/* Sends them to one node, and waits for the outcomes while the faults last. */
static void submit_bundles(struct neighbour *neighbour, struct apm2_client *client)
{
    struct apm2_reply reply;
    size_t n_sent = 0, n_settled = 0;

    while (n_settled < neighbour->n_bundles && run.phase == PHASE_TROUBLE) {
        n_sent += apm2_client_submit_many(
            client, n_sent, (const struct apm2_bundle *const *)neighbour->bundles + n_sent,
            neighbour->n_bundles - n_sent, nullptr);
        apm2_client_wait(&client, 1, 200);
        while (apm2_client_next(client, &reply))
            n_settled += reply.kind != APM2_ACCEPTED;
    }
    while (neighbour->n_bundles > 0)
        free(neighbour->bundles[--neighbour->n_bundles]);
}

static void flood(struct neighbour *neighbour, struct apm2_client *client)
{
    const struct phrase sweep = phrase("{'type':'ObjectsTransacted','payload':{'changes':[{'name':'"
                                       "n/','to':'n0','delete':1,'count':%u}]}}",
                                       one_in(3) ? draw(500, 11950) : 5500);
    struct apm2_key *own = nullptr;

    /* A small table of actors is left to the other workloads. */
    for (uint32_t n = run.has_small_limits || one_in(2) ? 1 : KEYS_MAX; neighbour->n_keys < n;)
        add_bundle(
            neighbour, neighbour->keys[0],
            phrase("{'type':'CapabilityGranted','payload':{%s}}", add_key(neighbour).text).text);
    submit_bundles(neighbour, client);
    for (uint32_t i = draw(BUNDLES_MAX / 2, BUNDLES_MAX); i > 0; i--)
        add_bundle(neighbour, neighbour->keys[i % neighbour->n_keys], sweep.text);
    MUST(apm2_key_read(KEY_PATH, &own, nullptr));
    for (uint32_t i = 0; i < OWN_BUNDLES; i++)
        add_bundle(neighbour, own, sweep.text);
    apm2_key_close(&own);
    submit_bundles(neighbour, client);
}

void step_greedy_neighbour(struct worker *worker)
{
    static bool has_flooded; /* once in a run, because each bundle may take a block */
    struct neighbour neighbour = {.name = unique_name()};
    struct apm2_client *client = nullptr;

    if (has_flooded || run.phase != PHASE_TROUBLE)
        return;
    MUST(apm2_cluster_open(GENESIS_PATH, &neighbour.cluster, nullptr));
    has_flooded = worker_apply(worker, "CapabilityGranted", add_key(&neighbour).text, NO_ROOM) &&
                  apm2_client_new(neighbour.cluster, draw(0, run.genesis->n_validators - 1),
                                  &client, nullptr);
    if (has_flooded)
        flood(&neighbour, client);
    apm2_client_close(&client);
    while (neighbour.n_keys > 0)
        apm2_key_close(&neighbour.keys[--neighbour.n_keys]);
    apm2_cluster_close(&neighbour.cluster);
}
