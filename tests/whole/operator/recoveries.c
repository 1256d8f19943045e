/* Disasters, and T0's recovery from them. */
#include "services/cli/ops/governance/pausing.h"
#include "services/cli/ops/governance/survivors.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"
#include "tests/whole/net/net.h"
#include "tests/whole/operator/operator.h"
#include "tests/whole/workloads/worker.h"

#define FILE_PATH "/recovery.json"

struct attempt {
    bool is_at_once; /* otherwise T0 signs offline, which takes time */
    struct given_files keys, cards;
    struct recovery_plan *plan;
};

static bool names(const struct recovery_plan *plan, const struct site *site)
{
    for (uint32_t i = 0; i < plan->proof.next.n; i++)
        if (key_eq(&plan->cards[i].key, &site->card.key))
            return true;
    return false;
}

/* T0 reads a plan before it signs. */
static bool names_all_survivors(const struct recovery_plan *plan)
{
    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (names(plan, site) == site->is_removed)
            return false;
    return true;
}

static enum apm_err prepare(const struct target *target, void *request, struct command_error *error)
{
    struct attempt *attempt = request;
    const struct recovery_request wish = {nullptr, RECOVERY_TTL_MS, given_words(&attempt->cards),
                                          !attempt->is_at_once};

    return survivors_plan(target, &wish, &attempt->plan, error);
}

/* The other way leads through the file. */
static enum apm_err submit(const struct target *target, void *request, struct command_error *error)
{
    struct attempt *attempt = request;
    struct recovery_plan *plan = nullptr;

    if (attempt->is_at_once)
        return survivors_recover_at_once(target, attempt->plan, given_words(&attempt->keys), error);
    enum apm_err err = recovery_plan_write(attempt->plan, FILE_PATH, error);
    for (uint32_t i = 0; i < attempt->keys.n && err == APM_OK; i++) {
        free(plan);
        err = recovery_sign_file(FILE_PATH, attempt->keys.list[i], &plan, error);
    }
    return err == APM_OK ? survivors_recover(target, plan, error) : err;
}

static enum apm_err pause_node(const struct target *target, void *request,
                               struct command_error *error)
{
    return pausing_set(target, true, json_array(), error);
}

/* The node may not have executed the block yet, so it is asked. */
static void expect_first_block(const struct site *site, const struct recovery *recovery)
{
    const struct process *process = site->process;
    json_t *status = site_ask(site, "status", "{}");

    if (status != nullptr && site->process == process &&
        !json_is_true(json_object_get(status, "loading")) &&
        number_at(status, "height") <= recovery->height && history.epoch < recovery->epoch)
        violation("true answers", "the recovery is reported as done, but has no block");
    json_decref(status);
}

/* A file is submitted again until a node refuses it. */
static bool try_on(struct site *host, bool is_at_once)
{
    struct attempt attempt = {.is_at_once = is_at_once};
    enum apm_err err = command_run(host, "recover", prepare, &attempt);

    if (err != APM_OK || !names_all_survivors(attempt.plan))
        return false;
    job_sleep(is_at_once ? 0 : draw_scale(100, 8000) * MS);
    give_t0_keys(host, &attempt.keys);
    for (uint32_t n = is_at_once ? 1 : 3; n > 0; n--, job_sleep(SECOND)) {
        err = command_run(host, "submit a recovery", submit, &attempt);
        if (err == APM_OK || err == APM_ERR_REJECTED)
            break;
    }
    if (err == APM_OK)
        expect_first_block(host, &attempt.plan->proof.recovery);
    return err == APM_OK;
}

static void recover(void (*before_each_attempt)(void))
{
    do {
        job_sleep(draw_scale(100, 4000) * MS);
        if (before_each_attempt != nullptr)
            before_each_attempt();
    } while (!try_on(command_draw_host(nullptr), one_in(3)));
    workers_start_again();
}

/* ---- lost validators ---- */

/* Otherwise the recovery could undo the operator's earlier changes. */
static void await_stored_blocks(void)
{
    const uint64_t height = history.height;

    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        struct server *server = server_of(site->host);
        while (!site->is_removed && !site->is_faulty &&
               (server_committed(server) == nullptr ||
                tables_last(server_committed(server), T_COMMITTED) < height))
            job_sleep(200 * MS);
    }
}

/* The faulty validators are among the lost ones, because the survivors may tolerate none. */
static void draw_lost(bool ret_is_lost[SITES_MAX])
{
    const uint32_t n = sites_count_validators();
    uint32_t n_left = draw(1, quorum_size(n) - 1);

    for (uint32_t i = 0; i < run.n_sites; i++)
        ret_is_lost[i] = true;
    while (n_left > 0) {
        bool *is_lost = &ret_is_lost[command_draw_host(nullptr) - run.sites];
        n_left -= *is_lost;
        *is_lost = false;
    }
}

void operator_lose_validators(void)
{
    bool is_lost[SITES_MAX];

    await_stored_blocks();
    draw_lost(is_lost);
    /* The line fails first, and the others may commit blocks that no survivor gets. */
    const uint64_t lost_us = true_us + (one_in(2) ? draw_scale(100, 4000) * MS : 0);
    for (uint32_t a = 0; a < run.n_sites; a++)
        for (uint32_t b = 0; b < run.n_sites; b++) {
            struct net_path *path = &net_paths[run.sites[a].host->index][run.sites[b].host->index];
            if (is_lost[a] != is_lost[b])
                path->cut_until_us = most(path->cut_until_us, lost_us);
        }
    job_wait(nullptr, lost_us);
    for (struct site *site = run.sites; site < run.sites + run.n_sites; site++) {
        if (!is_lost[site - run.sites])
            continue;
        trace("%s is lost for good", site->host->name);
        site->is_removed = site->is_dead = true;
        host_cut_power(site->host);
    }
    if (one_in(4)) {
        trace_count("change", "a survivor loses its safety file");
        site_lose_safety_file(command_draw_host(nullptr));
    }
    recover(nullptr);
    if (one_in(2))
        operator_add_validator();
}

/* ---- a cluster that works ---- */

static void pause_all(void)
{
    for (struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (!site->is_removed)
            (void)command_run(site, "pause", pause_node, nullptr);
}

void operator_recover_all(void)
{
    recover(pause_all);
}

void try_needless_recovery(void)
{
    struct site *host = command_draw_host(nullptr);
    const struct site *left_out = command_draw_host(host);
    struct attempt attempt = {.is_at_once = one_in(2)};

    if (left_out == nullptr)
        return;
    for (const struct site *site = run.sites; site < run.sites + run.n_sites; site++)
        if (site == host || (site != left_out && !site->is_removed && one_in(2)))
            give_card(host, &site->card, &attempt.cards);
    if (command_run(host, "recover without need", prepare, &attempt) == APM_OK)
        violation("no split", "a recovery would leave out %s, although a quorum works",
                  left_out->host->name);
}
