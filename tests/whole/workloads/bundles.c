/* A program without a session signs bundles itself, and sends them more than once. */
#include "common/pure/governance/rules.h"
#include "tests/whole/workloads/lab.h"
#include "tests/whole/workloads/worker.h"

constexpr unsigned BUNDLES_MAX = 12;

struct sender {
    struct apm2_cluster *cluster;
    struct apm2_key *key;
    uint32_t space, n;
    struct apm2_bundle *bundles[BUNDLES_MAX];
    uint64_t expiry_height;
};

static struct apm2_bundle *sign_bundle(const struct sender *sender)
{
    const struct phrase deletion =
        phrase("{'type':'ObjectsChanged','payload':{'changes':[{'name':'raw/x','delete':1}]}}");
    const struct phrase grant =
        phrase("{'type':'LeaseIssued','payload':{'resource':'raw/%s','holder':'raw','ttl_ms':100}}",
               unique_name().text);
    const struct phrase json = run.rules >= RULES_OBJECTS && one_in(2) ? deletion : grant;
    struct apm2_event *event = nullptr;
    struct apm2_bundle *bundle = nullptr;

    MUST(apm2_event_new(sender->cluster, json.text, strlen(json.text), &event, nullptr));
    const struct apm2_event *const events[] = {event};
    struct apm2_draft draft = {.nonce = apm2_nonce(), .events = events, .n_events = 1};
    draft.expiry_height = sender->expiry_height;
    MUST(apm2_bundle_new(sender->cluster, sender->key, &draft, &bundle, nullptr));
    apm2_event_free(&event);
    return bundle;
}

static uint32_t draw_node(const struct sender *sender)
{
    return draw(0, apm2_cluster_n_nodes(sender->cluster) - 1);
}

static void check_outcome(uint32_t space, const struct apm2_bundle *bundle,
                          const struct apm2_reply *reply)
{
    uint8_t codes[BUNDLE_EVENTS_MAX];
    uint32_t n;
    const struct past_record *first =
        history_bundle(space, (const struct hash *)bundle->id, codes, &n);

    /* Random events without a right are not ordered. */
    if (space != KERNEL && reply->height == 1 && hash_is_zero((const struct hash *)reply->block))
        return;
    trace_count("checked", "outcomes of bundles");
    if (first == nullptr ? reply->height != 0
                         : reply->height != first->height ||
                               !span_eq(span_of(reply->codes, reply->n_codes), span_of(codes, n)))
        violation("true answers", "a bundle of block %" PRIu64 " gets an outcome of block %" PRIu64,
                  first != nullptr ? first->height : 0, reply->height);
}

/* A session signs an expired bundle's events again, so a false expiry would apply them twice. */
static void check_reply(const struct sender *sender, const struct apm2_reply *reply)
{
    const bool is_expired = reply->kind == APM2_REFUSED && has_prefix(reply->detail, "EXPIRED");

    if (reply->kind == APM2_REFUSED && sender->space == KERNEL &&
        has_prefix(reply->detail, "UNKNOWN_TYPE"))
        violation("true answers", "a valid bundle is refused: %s", reply->detail);
    if (is_expired && history.height + CHAIN_WINDOW < sender->expiry_height)
        violation("at most once",
                  "a bundle that lasts until block %" PRIu64 " is called expired at block %" PRIu64,
                  sender->expiry_height, history.height);
    if (is_expired || reply->kind == APM2_OUTCOME)
        check_outcome(sender->space, sender->bundles[reply->request],
                      is_expired ? &(struct apm2_reply){.height = 0} : reply);
}

static void send_to_one(const struct sender *sender)
{
    const uint64_t until_us = true_us + draw_scale(100, 2000) * MS;
    struct apm2_client *client = nullptr;
    struct apm2_reply reply;
    size_t n_sent = 0;

    const uint32_t node = draw_node(sender);
    const struct site *site = site_of(host_named(apm2_cluster_node(sender->cluster, node)));
    if (!apm2_client_new(sender->cluster, node, &client, nullptr))
        return;
    while (true_us < until_us) {
        n_sent += apm2_client_submit_many(
            client, n_sent, (const struct apm2_bundle *const *)sender->bundles + n_sent,
            sender->n - n_sent, nullptr);
        apm2_client_wait(&client, 1, 200);
        while (apm2_client_next(client, &reply))
            if (!site->has_lied)
                check_reply(sender, &reply);
    }
    apm2_client_close(&client);
}

static void send_to_panel(const struct sender *sender)
{
    const uint64_t until_us = true_us + 10 * SECOND;
    struct apm2_panel *panel = nullptr;
    struct apm2_reply reply;
    uint32_t n_sent = 0, n_settled = 0;

    if (!apm2_panel_new(sender->cluster, draw_node(sender), false, &panel, nullptr))
        return;
    while (n_settled < sender->n && true_us < until_us) {
        while (n_sent < sender->n &&
               apm2_panel_submit(panel, n_sent, sender->bundles[n_sent], nullptr))
            n_sent++;
        apm2_panel_wait(panel, 200);
        while (apm2_panel_next(panel, &reply)) {
            check_reply(sender, &reply);
            if (reply.kind != APM2_ACCEPTED)
                apm2_panel_forget(panel, reply.request);
            n_settled += reply.kind != APM2_ACCEPTED;
        }
    }
    trace("a panel has settled %u of %u bundles", n_settled, sender->n);
    apm2_panel_close(&panel);
}

void step_submit_bundles(struct worker *worker)
{
    struct sender sender = {.n = draw_scale(1, BUNDLES_MAX)};

    sender.expiry_height =
        history.height +
        (one_in(2) ? draw_scale(2, 50) : run.genesis->parameters.bundle_expiry_heights_max / 2);
    MUST(apm2_cluster_open(GENESIS_PATH, &sender.cluster, nullptr) &&
         apm2_key_read(KEY_PATH, &sender.key, nullptr));
    for (uint32_t i = 0; i < sender.n; i++)
        sender.bundles[i] = sign_bundle(&sender);
    if (one_in(2))
        send_to_one(&sender);
    send_to_panel(&sender);
    job_sleep(draw_scale(10, run.phase == PHASE_TROUBLE ? 10000 : 100) * MS);
    (one_in(2) ? send_to_one : send_to_panel)(&sender);
    for (uint32_t i = 0; i < sender.n; i++)
        free(sender.bundles[i]);
    apm2_key_close(&sender.key);
    apm2_cluster_close(&sender.cluster);
}

void lab_send(uint32_t space, struct apm2_bundle **bundles, uint32_t n)
{
    struct sender sender = {.space = space, .n = n, .expiry_height = lab_expiry_height()};

    MUST(n <= BUNDLES_MAX && apm2_cluster_open(GENESIS_PATH, &sender.cluster, nullptr));
    for (uint32_t i = 0; i < n; i++)
        sender.bundles[i] = bundles[i];
    send_to_panel(&sender);
    for (uint32_t i = 0; i < n; i++)
        free(bundles[i]);
    apm2_cluster_close(&sender.cluster);
}

void step_random_events(struct worker *worker)
{
    const uint32_t space = run.joint_space != KERNEL && !one_in(4) ? run.joint_space : LAB;
    struct apm2_bundle *bundles[BUNDLES_MAX];
    uint32_t n = 0;

    for (uint32_t i = draw(1, BUNDLES_MAX); i > 0; i--) {
        bundles[n] = lab_draw_bundle(space, nullptr);
        n += bundles[n] != nullptr;
    }
    lab_send(space, bundles, n);
}
