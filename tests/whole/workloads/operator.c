/* An operator asks single nodes on their local sockets, whatever state they are in. */
#include "tests/whole/workloads/worker.h"

/* A stale read may be old, but it is the state at the height that it names. A node that has stored
 * blocks never presents genesis as its state. */
static void read_leases_at(const struct site *site, bool is_stale)
{
    const struct process *process = site->process;
    const uint64_t newest = history.height;
    const bool lags = site->host->executed_height < newest;
    json_t *answer = site_ask(site, "leases", is_stale ? "{\"stale\":true}" : "{}");
    const uint64_t height = number_at(answer, "height");

    if (answer == nullptr)
        return;
    situation("a node that lags answers a current read", lags && !is_stale);
    if (height == 0 && site->process == process && site->stored_at_start > 0)
        violation("true answers", "%s has blocks, but answers from genesis", site->host->name);
    if (!is_stale && height < newest)
        violation("linearizable", "%s answers at block %" PRIu64 " after block %" PRIu64,
                  site->host->name, height, newest);
    struct view view = view_of_answer((struct selection){OF_LEASE, KERNEL, "", true}, answer);
    view.is_stale = is_stale;
    check_view(&view, height, height);
    json_decref(answer);
}

static void ask_anything(const struct worker *worker, const struct site *site)
{
    static const char *const verbs[] = {
        "status",      "status",       "validators", "namespaces",  "roots",     "states",
        "parameters",  "votes",        "trace",      "why",         "why",       "block_time",
        "made_ahead",  "capabilities", "actors",     "standing",    "service",   "epochs",
        "definitions", "account",      "room",       "full_share",  "event_get", "approve",
        "rebase",      "prune",        "verified",   "lease_scope", "refill"};
    const struct phrase key = hex_of(&worker->user->key, sizeof(struct key));
    const struct phrase details =
        phrase("{'verbose':true,'cards':true,'summary':true,'start':true,'pass':1,'resource':'r/"
               "0','height':%" PRIu64 ",'seq':%" PRIu64 ",'key':'%s','actor':'%s','content':'%s'}",
               history.height, history.of[KERNEL].n_records / 2, key.text, key.text, key.text);
    const char *verb = DRAW_FROM(verbs);

    (void)site_tell(site, verb, one_in(2) ? details.text : "{}");
}

/* As the command does with --node, on the client port. */
static void read_record_at(struct worker *worker, const struct site *site)
{
    const uint64_t seq = draw(0, (uint32_t)history.of[KERNEL].n_records - 1);
    const struct phrase args = phrase("{'seq':%" PRIu64 "}", seq);
    const struct apm2_question question = {"event_get", args.text, 3000};
    struct apm2_setup setup = {.is_only_node = true, .trusts_node = true};
    struct apm2_key *key = nullptr;
    char *json = nullptr;

    MUST(apm2_cluster_open(GENESIS_PATH, &setup.cluster, nullptr) &&
         apm2_key_read(KEY_PATH, &key, nullptr));
    setup.key = key;
    for (; setup.first_node < apm2_cluster_n_nodes(setup.cluster); setup.first_node++)
        if (strcmp(apm2_cluster_node(setup.cluster, setup.first_node), site->host->name) == 0 &&
            apm2_query_node(setup, &question, &json, &worker->detail))
            check_record(KERNEL, seq, json);
    free(json);
    apm2_key_close(&key);
    apm2_cluster_close(&setup.cluster);
}

void step_inspect_node(struct worker *worker)
{
    const struct site *site = site_draw();

    ask_anything(worker, site);
    if (run.phase == PHASE_TROUBLE && one_in(20))
        (void)site_tell(site, "transfer", phrase("{'to':'%s'}", site_draw()->host->name).text);
    if (site->is_faulty)
        return;
    read_leases_at(site, one_in(2));
    if (history.of[KERNEL].n_records > 0 && one_in(8))
        read_record_at(worker, site);
}
