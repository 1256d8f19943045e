/* Draws a cluster: its hosts, the distances between them, and its genesis. */
#include "common/platform/keys/kernel_schema.h"
#include "common/platform/keys/keygen.h"
#include "common/pure/governance/rules.h"
#include "tests/whole/etcd/gateways.h"
#include "tests/whole/net/net.h"
#include "tests/e2e/honest.h"
#include "tests/whole/run/run.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/workloads/lab.h"
#include "common/pure/event/joint.h"

/* The multiples of this number have observations. */
constexpr unsigned RIVAL_SEEDS = 4;
constexpr unsigned OBSERVING_SEEDS = 8;

static void add_user(struct genesis *plan, struct user *user, struct host *host)
{
    struct genesis_actor *actor = &plan->actors[plan->n_actors++];

    chance_use("host %s", host->name);
    user->host = host;
    host->variable = host->value = HONEST_VARIABLE; /* the library shares code with the nodes */
    visit(host);
    MUST(key_new(KEY_PATH, nullptr, &user->key, nullptr) == APM_OK);
    visit(nullptr);
    *actor = (struct genesis_actor){
        .key = user->key, .space = NAMESPACE_KERNEL, .rights = {{"*", "*"}}, .n_rights = 1};
    (void)snprintf(actor->capability, sizeof(actor->capability), "root/%s", host->name);
}

/* The users get a right that they never use, which lets them read the namespace. */
static void add_lab(struct genesis *plan)
{
    for (uint32_t i = 0; i < LAB_OWNERS + run.n_users; i++) {
        struct genesis_actor *actor = &plan->actors[plan->n_actors++];
        if (i < LAB_OWNERS)
            *actor = (struct genesis_actor){
                .key = lab_owner(i), .space = LAB_NAME, .rights = {{"*", "*"}}, .n_rights = 1};
        else
            *actor = (struct genesis_actor){.key = run.users[i - LAB_OWNERS].key,
                                            .space = LAB_NAME,
                                            .rights = {{"work", "open"}},
                                            .n_rights = 1};
        (void)snprintf(actor->capability, sizeof(actor->capability), "root/%u", i);
    }
}

static void add_joint_namespace(struct genesis *plan)
{
    plan->actors[plan->n_actors++] = (struct genesis_actor){.key = joint_root_key,
                                                            .capability = "root",
                                                            .space = JOINT_NAME,
                                                            .rights = {{"*", "*"}},
                                                            .n_rights = 1};
    run.joint_space = run.has_lab ? 2 : 1;
}

/* The admin and each user have a root here, as they do in kernel. */
static void add_observed_space(struct genesis *plan)
{
    run.observing.space = "observed";
    for (uint32_t i = 0; i <= run.n_users; i++) {
        struct genesis_actor *actor = &plan->actors[plan->n_actors++];
        *actor = plan->actors[i];
        (void)snprintf(actor->space, sizeof(actor->space), "%s", run.observing.space);
    }
}

static void add_schemas(struct genesis *plan)
{
    for (uint32_t i = 0; i < n_kernel_schemas; i++) {
        if (kernel_schema_rules(&kernel_schemas[i]) > plan->rules_version)
            continue;
        struct genesis_schema *schema = &plan->schemas[plan->n_schemas++];
        (void)snprintf(schema->type, sizeof(schema->type), "%s", kernel_schemas[i].type);
        MUST(kernel_schema_digest(kernel_schemas[i].text, &schema->digest) == APM_OK);
    }
}

static void draw_parameters(struct genesis_parameters *parameters)
{
    chance_use("parameters");
    parameters->reads_open = !run_has("closed reads", 3);
    if (!run.has_small_limits)
        return;
    parameters->leases_max = draw_scale(16, 256);
    parameters->capabilities_max = draw_scale(16, 64);
    parameters->actors_max = draw_scale(16, 64);
    parameters->bundle_expiry_heights_max = draw_scale(100, 2000);
    parameters->block_bundles_max = draw_scale(2, 64);
    trace("at most %u leases; bundles expire within %u blocks", (unsigned)parameters->leases_max,
          (unsigned)parameters->bundle_expiry_heights_max);
}

static void sign_genesis(struct genesis *plan)
{
    struct error_detail detail = {""};
    json_t *json = nullptr;

    (void)snprintf(plan->name, sizeof(plan->name), "whole");
    plan->created_ms = true_wall_ms() - 60000;
    plan->t0_threshold = T0_THRESHOLD;
    for (; plan->n_t0 < T0_KEYS; plan->n_t0++) {
        sign_pair_new(&run.t0[plan->n_t0]);
        plan->t0[plan->n_t0] = run.t0[plan->n_t0].public_key;
    }
    if (genesis_create(plan, &json, &detail) != APM_OK ||
        genesis_sign(json, &run.t0[0], &detail) != APM_OK ||
        genesis_sign(json, &run.t0[1], &detail) != APM_OK ||
        genesis_from_json(json, &run.genesis, &detail) != APM_OK)
        violation("the simulator", "genesis: %s", detail.text);
    run.genesis_text = json_dumps(json, JSON_COMPACT);
    json_decref(json);
}

/* One client may be behind a satellite link, or worse, for the whole run. */
static void draw_distances(void)
{
    chance_use("distances");
    const uint32_t longest_us = draw_scale(200, 60000);
    const uint32_t far = run.users[0].host->index,
                   far_us = run_has("far client", 6) ? draw(300000, 1200000) : 0;

    run.far_us = far_us;
    chance_use("paths");
    trace("one-way delays up to %u us; %u us more for %s", longest_us, far_us,
          run.users[0].host->name);
    for (uint32_t a = 0; a < HOSTS_MAX; a++)
        for (uint32_t b = 0; b < a; b++)
            net_paths[a][b].delay_us = net_paths[b][a].delay_us =
                draw(longest_us / 4, longest_us) + (a == far || b == far ? far_us : 0);
}

static void draw_faulty(uint32_t n_max)
{
    chance_use("faulty");
    for (uint32_t i = 0; i < n_max; i++) {
        const char *name = site_draw()->host->name;
        if (script_find(run.script, LINE_FAULTY, name) == nullptr)
            script_add(run.script, line_of(LINE_FAULTY, name, "", 0));
    }
}

static void draw_sites(struct genesis *plan)
{
    uint32_t n_faulty = 0;

    chance_use("validators");
    plan->n_validators = run_has("more validators", 8) ? draw(5, 7) : 4;
    for (uint32_t i = 0; i < plan->n_validators; i++)
        plan->cards[i] = site_new()->card;
    const uint32_t f = (plan->n_validators - 1) / 3;
    if (!run.script->is_given)
        draw_faulty(f);
    EACH_LINE (line, run.script) {
        if (line->kind != LINE_FAULTY)
            continue;
        struct site *site = site_of(host_named(line->name));
        run_require(site != nullptr && ++n_faulty <= f, line, "one of at most f validators");
        site->is_faulty = true;
    }
}

/* A given script has the hosts up to the last one on which it has a client. */
static uint32_t count_users(void)
{
    uint32_t n = 1;

    chance_use("users");
    if (!run.script->is_given)
        return draw(1, run_has_more_services() ? 2 : USERS_MAX);
    EACH_LINE (line, run.script)
        for (uint32_t i = n + 1; line->kind == LINE_CLIENT && i <= USERS_MAX; i++)
            if (strcmp(line->host, phrase("c%u", i).text) == 0)
                n = i;
    return n;
}

/* Unless --only is given, a seed that is a multiple of the number has the feature. */
static bool has_by_turns(const char *feature, uint32_t every, bool may_have)
{
    return run_has(feature, may_have && run.script->seed % every == 0);
}

static void draw_observation_settings(void)
{
    struct observation_settings *settings = &run.observing;

    chance_use("observations");
    settings->anchor_interval_s = one_in(3) ? 600 : draw_scale(2, 16);
    settings->horizon_s = 7 * 86400;
    if (run_has("short horizon", 4)) {
        settings->anchor_interval_s = draw(1, 4);
        settings->horizon_s = draw(5, 8);
    }
    settings->quota = run_has("small quotas", 4) ? draw(32, 96) * KIB : 0;
    settings->drops_history = run_has("dropped history", 2);
}

static uint64_t draw_rules(void)
{
    chance_use("rules");
    if (run.has_rival_gateways || run.has_shared_lock || run.has_recoveries)
        return rules_known;
    if (run.has_gateways)
        return run_has("old rules", 3) ? draw(RULES_JOINT, RULES_OLDEST_SERVED) : rules_known;
    if (!run_has("old rules", run.has_observations ? 4 : 6))
        return rules_known;
    return draw(run.has_observations && !one_in(8) ? RULES_REPORTS : 1, (uint32_t)rules_known - 1);
}

void found_cluster(void)
{
    struct genesis *plan = genesis_new();

    run.has_gateways = run_has("gateways", 0);
    run.has_rival_gateways = has_by_turns("rival gateways", RIVAL_SEEDS, run.has_gateways);
    run.has_shared_lock = run_has("shared lock", run.has_gateways ? 3 : 0);
    run.has_gateways |= run.has_rival_gateways || run.has_shared_lock;
    /* The models of observations and of etcd's API do not follow a recovery. */
    run.has_recoveries = run_has(
        "recoveries",
        run.has_gateways || run.script->seed % OBSERVING_SEEDS == 0 || run.with != nullptr ? 0 : 5);
    run.has_observations =
        has_by_turns("observations", OBSERVING_SEEDS, !run.has_gateways && !run.has_recoveries);
    if (run.has_recoveries && run_has_more_services())
        violation("the script", "`recoveries` needs a run without observations and gateways");
    run.has_anti_entropy = run.has_observations;
    if (run.has_observations)
        draw_observation_settings();
    run.rules = plan->rules_version = draw_rules();
    run.prunes = run_has("pruning", 2);
    run.has_small_limits = run_has("small limits", 3);
    run.has_liars = run_has("liars", 3);
    run.lists_past_approvals = run_has("past approvals", 0);
    run.removes_during_join = run_has("removal during a join", 0);
    run.has_two_witnesses = run_has("two witnesses", 0);
    run.has_lasting_faults = run_has("lasting faults", 4);
    run.keeps_quorum = run.has_gateways && run_has("only liars", 8);
    if (run.keeps_quorum)
        run.has_liars = run.has_lasting_faults = true;
    chance_use("states");
    run.state_interval = run_has("states", 2) || run.prunes ? draw_scale(100, 1600) : 250000;
    run.n_users = count_users();
    trace("rules %u", (unsigned)run.rules);
    draw_sites(plan);
    add_user(plan, &run.admin, this_host());
    for (uint32_t i = 0; i < run.n_users; i++)
        add_user(plan, &run.users[i], host_new(phrase("c%u", i + 1).text));
    /* One of the rival members runs the faulty validator. */
    const bool has_rivals =
        run_has("rivals", run_has_more_services() ? 0 : 6) && run.rules >= RULES_JOINT;
    run.has_liars |= has_rivals;
    run.has_lab = run_has("random_events", run_has_more_services() ? 0 : 4) || has_rivals;
    if (run.has_lab)
        add_lab(plan);
    if (has_rivals || run.has_rival_gateways)
        add_joint_namespace(plan);
    run.observing.space = NAMESPACE_KERNEL;
    run.observing.has_hand_overs = run.has_observations && run_has("joint observations", 2) &&
                                   run.rules >= RULES_JOINT && !run.has_lab &&
                                   !run.has_small_limits;
    if (run.observing.has_hand_overs)
        add_observed_space(plan);
    if (run.has_gateways)
        gateways_found(plan);
    add_schemas(plan);
    draw_parameters(&plan->parameters);
    sign_genesis(plan);
    genesis_destroy(&plan);
    draw_distances();
    disk_put(this_host()->disk, GENESIS_PATH, run.genesis_text);
    for (uint32_t i = 0; i < run.n_users; i++)
        disk_put(run.users[i].host->disk, GENESIS_PATH, run.genesis_text);
}
