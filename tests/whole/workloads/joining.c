/* A removal that needs a joining node as its witness, in the moment when that node's anti-entropy
 * still has the old validators. With the usual number of copies, it has to outlast the departure of
 * the other witness. Random runs meet this too rarely, so only scenarios ask for it. */
#include <signal.h>

#include "common/platform/json/json_field.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/workloads/reports.h"

#define ID "j/0"

static struct worker remover = {.user = &run.admin, .number = 102};
static const struct site *elder, *newcomer;

static bool report(struct apm2_observation item)
{
    struct author author = {.key = run.admin.key, .session = worker_open_session(KEY_PATH)};
    /* The put comes while the databases are held up. */
    const uint32_t copies = item.op == APM2_OBSERVE_PUT ? 1 : run.has_two_witnesses ? 2 : 0;
    const bool is_stored =
        author_report(&remover, &author,
                      (struct apm2_report){.items = &item, .n_items = 1, .copies = copies}, "");

    apm2_session_close(&author.session);
    return is_stored;
}

static void await_new_epoch(void)
{
    for (uint64_t epoch = 0; epoch < 2 && run.phase == PHASE_TROUBLE; job_sleep(10 * MS)) {
        json_t *status = site_ask(newcomer, "status", "{}");
        epoch = json_u64(status, "epoch");
        json_decref(status);
    }
}

static void expect_removed(const struct site *site)
{
    const struct phrase query =
        phrase("{'op':'list','namespace':'%s','prefix':'" ID "'}", run.observing.space);
    const uint64_t until_us = true_us + 4 * SECOND;
    const json_t *values = nullptr;
    json_t *answer = nullptr;

    for (; values == nullptr; job_sleep(100 * MS)) {
        if (true_us > until_us)
            violation("progress", "%s does not list " ID, site->host->name);
        json_decref(answer);
        answer = site_ask_anti_entropy(site, "observations", query.text);
        values = json_object_get(answer, "values");
    }
    if (json_array_size(values) > 0)
        violation("right values", "%s still shows " ID " after its removal", site->host->name);
    json_decref(answer);
}

static void *remove_in_time(void *unused)
{
    while (history.n_applied[EVENT_ValidatorAdded] == 0)
        job_sleep(MS);
    /* The new epoch waits, and the newcomer's anti-entropy gets ready in the old one. */
    for (const struct site *site = run.sites; site < newcomer; site++)
        site->host->holds_results_until_us = true_us + 3 * SECOND;
    if (!report((struct apm2_observation){.id = ID, .kind = "Last", .json = "1"}))
        return nullptr;
    await_new_epoch();
    if (run.phase != PHASE_TROUBLE)
        return nullptr;
    for (const struct site *site = run.sites; site < newcomer; site++)
        if (site != elder && site->anti_entropy != nullptr)
            process_signal(site->anti_entropy, SIGKILL);
    if (!report((struct apm2_observation){APM2_OBSERVE_REMOVE, .id = ID}))
        return nullptr;
    job_sleep(3 * SECOND);
    for (const struct site *site = run.sites; site <= newcomer; site++)
        if (!site->is_removed)
            expect_removed(site);
    trace_count("trial", "a removal during a join");
    return nullptr;
}

void joining_start_removal(const struct site *other_witness, const struct site *joiner)
{
    elder = other_witness;
    newcomer = joiner;
    (void)job_start(this_job->process, remove_in_time, nullptr);
}
