#include "services/cli/ops/ledger/node_repair.h"

#include <signal.h>

#include "common/platform/json/json_field.h"
#include "common/platform/ledger/backup/ledger_import.h"
#include "common/platform/ledger/query/ledger_withhold.h"
#include "common/platform/ledger/scan/ledger_pages.h"
#include "common/platform/ledger/verify/verify_floor.h"
#include "common/platform/os/clock.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/service_verb.h"
#include "services/cli/ops/ledger/ledger_advice.h"
#include "services/cli/ops/ledger/ledger_copies.h"
#include "services/cli/ops/ledger/ledger_rebase.h"
#include "services/cli/ops/ledger/own_node.h"
#include "services/cli/ops/ledger/verify_height.h"

/* The server notices a little later that consensus has gone. */
constexpr unsigned RELEASE_MS = 5000;
constexpr unsigned BY_HAND_MS = 120000;
constexpr unsigned LAST_COPIES_MS = 3000;
constexpr unsigned FETCH_MS = 30000;
constexpr unsigned PAUSE_MS = 200;
/* A damaged base, damage below it, and damage above it that the others have pruned. */
constexpr unsigned ROUNDS_MAX = 6;

/* Found while the node works. */
struct damage {
    bool is_there;
    bool was_in_files; /* they were salvaged */
    uint64_t intact;   /* a commit proof covers everything up to this height */
    uint64_t tip;
    uint64_t floor, base;
    struct verify_finding finding; /* of the stored rows */
};

struct job {
    struct own_node own;
    struct ledger_import plan;
    struct damage damage;
    struct ledger_import_report repaired;
    bool is_by_hand;       /* the operator starts consensus again, after this command */
    bool is_back;          /* all that was removed */
    bool is_pruned;        /* another node has pruned what this one needs */
    bool was_mended;       /* without fetching blocks */
    uint64_t lifted_floor; /* 0: the floor has not moved */
};

static void tell(const struct verify_finding *finding)
{
    tell_warning("table %s, height %llu: %s", finding->table, (unsigned long long)finding->height,
                 finding->text);
}

static enum apm_err walk(const struct ledger_import *plan, struct ledger_scan *scan,
                         struct damage *ret_damage, struct ledger_error *error)
{
    struct verify_totals totals;
    struct verify_finding finding = {0};
    const struct verify_plan walk = {.genesis = plan->genesis, .scan = scan};
    enum apm_err err = verify_chain(&walk, &totals, &finding, error);
    if (err != APM_ERR_CORRUPT)
        return err;
    ret_damage->is_there = true;
    if (finding.table != nullptr)
        tell(&finding);
    ret_damage->finding = finding;
    err = verify_intact_height(scan, &finding, &ret_damage->intact, error);
    if (err == APM_OK)
        err = ledger_scan_floor_height(scan, &ret_damage->floor, error);
    if (err == APM_OK)
        err = ledger_scan_base_height(scan, &ret_damage->base, error);
    return err == APM_OK ? ledger_scan_tip_height(scan, &ret_damage->tip, error) : err;
}

/* Nothing has to be removed then: consensus fetches what its database lacks when it starts. */
static enum apm_err look_at_end(struct job *job, struct command_error *error)
{
    struct verify_finding finding = {0};
    uint64_t executed = 0;
    enum apm_err err =
        verify_height(&job->own.node, job->plan.database, &finding, &executed, error);
    if (err != APM_ERR_CORRUPT)
        return err;
    tell(&finding);
    job->damage.is_there = true;
    job->damage.intact = finding.height - 1;
    job->damage.tip = executed;
    return APM_OK;
}

static enum apm_err look(struct job *job, struct command_error *error)
{
    const struct ledger_import *plan = &job->plan;
    struct ledger_scan *scan = nullptr;
    struct ledger_error why = {0};
    enum apm_err err = ledger_pages_check(plan->database, &why);
    if (err == APM_OK)
        err = ledger_scan_open(plan->database, &scan, &why);
    if (err == APM_OK)
        err = walk(plan, scan, &job->damage, &why);
    ledger_scan_close(&scan);
    err = ledger_advise(err, &why, error);
    return err == APM_OK && !job->damage.is_there ? look_at_end(job, error) : err;
}

/* `error` says what PostgreSQL could not read. Afterwards only rows can be missing. */
static enum apm_err salvage(struct job *job, struct command_error *error)
{
    struct ledger_error why = {0};
    tell_warning("%s", error->message);
    *error = (struct command_error){0};
    job->damage = (struct damage){.was_in_files = true};
    enum apm_err err =
        tell_and_confirm("the database's files are damaged. This writes the damaged tables "
                         "anew, without the rows that cannot be read",
                         error);
    if (err == APM_OK)
        err = ledger_advise(ledger_pages_salvage(job->plan.database, &why), &why, error);
    return err == APM_OK ? look(job, error) : err;
}

static enum apm_err repair(const struct ledger_import *plan, uint64_t patience_ms,
                           struct ledger_import_report *ret_report, struct command_error *error)
{
    uint64_t deadline_ms = clock_mono_ms() + patience_ms;
    struct ledger_error why = {0};
    enum apm_err err;
    while ((err = ledger_repair(plan, ret_report, &why)) == APM_ERR_BUSY &&
           clock_mono_ms() < deadline_ms)
        clock_sleep_ms(PAUSE_MS);
    return ledger_advise(err, &why, error);
}

/* As in containers. */
static enum apm_err repair_without_apm2d(const struct ledger_import *plan,
                                         struct ledger_import_report *ret_report,
                                         struct command_error *error)
{
    tell_warning("no apm2d runs here: stop this node's consensus now, and start it again "
                 "when this has ended");
    *error = (struct command_error){0};
    return repair(plan, BY_HAND_MS, ret_report, error);
}

/* Consensus is started again whatever came of it, also if somebody types Ctrl-C. */
static enum apm_err repair_stopped(struct job *job, const struct ledger_import *plan,
                                   struct command_error *error)
{
    const struct word_list consensus = {(const char *[]){"consensus"}, 1};
    struct service_task task;
    struct command_error start_error = {0};
    sigset_t held, before;
    (void)sigemptyset(&held);
    (void)sigaddset(&held, SIGINT);
    (void)sigaddset(&held, SIGTERM);
    (void)sigaddset(&held, SIGHUP);
    (void)sigprocmask(SIG_BLOCK, &held, &before);
    enum apm_err err = service_verb_do(&job->own.target, SERVICE_STOP, consensus, &task, error);
    job->is_by_hand = err == APM_ERR_UNREACHABLE;
    if (err == APM_OK)
        err = repair(plan, RELEASE_MS, &job->repaired, error);
    enum apm_err started =
        service_verb_do(&job->own.target, SERVICE_START, consensus, &task, &start_error);
    (void)sigprocmask(SIG_SETMASK, &before, nullptr);
    if (job->is_by_hand)
        return repair_without_apm2d(plan, &job->repaired, error);
    if (err != APM_OK || started == APM_OK)
        return err;
    *error = start_error;
    return started;
}

/* What other nodes have shown, while this one shows nothing to them. */
struct copies {
    const struct target *target;
    struct db_console *withheld;
    uint64_t height; /* they have all blocks up to this one */
    struct command_error *error;
};

/* Consensus went on until it was stopped, and the others store its last blocks a little later. */
static enum apm_err may_cut(void *context, uint64_t tip)
{
    struct copies *copies = context;
    struct command_error *error = copies->error;
    struct ledger_error why = {0};
    uint64_t deadline_ms = clock_mono_ms() + LAST_COPIES_MS;
    while (copies->height < tip) {
        enum apm_err err =
            ledger_copies_check(copies->target, copies->height + 1, tip, &(bool){false}, error);
        if (err == APM_OK)
            copies->height = tip;
        else if (clock_mono_ms() > deadline_ms)
            return err;
        else
            clock_sleep_ms(PAUSE_MS);
    }
    *error = (struct command_error){0};
    return ledger_advise(ledger_withhold_confirm(copies->withheld, &why), &why, error);
}

static enum apm_err await_blocks(struct job *job, uint64_t tip, struct command_error *error)
{
    const struct verify_height plan = {&job->own.node, job->plan.database, tip, FETCH_MS};
    uint64_t height = 0;
    enum apm_err err = verify_height_await(&plan, &height, error);
    job->is_back = err == APM_OK && height >= tip;
    if (err != APM_OK || job->is_back)
        return err;
    (void)command_fail(error, APM_ERR_TIMED_OUT,
                       "the damage is removed, but the node has only %llu of its %llu blocks back, "
                       "and goes on asking for the rest. Repair no other node meanwhile",
                       (unsigned long long)height, (unsigned long long)tip);
    command_hint(error, "apm2 consensus status");
    return APM_ERR_TIMED_OUT;
}

/* Nothing is removed that no other node has, and keeps: see ledger_withhold.h. */
static enum apm_err replace(struct job *job, struct command_error *error)
{
    const struct damage *damage = &job->damage;
    struct copies copies = {.target = &job->own.target, .height = damage->tip, .error = error};
    struct ledger_error why = {0};
    enum apm_err err =
        tell_and_confirm("this stops the node's consensus for a moment and removes what is "
                         "damaged, and all blocks above it, once other nodes have shown that "
                         "they have them",
                         error);
    if (err == APM_OK)
        err = ledger_advise(ledger_withhold_open(job->plan.database, &copies.withheld, &why), &why,
                            error);
    if (err == APM_OK)
        err = ledger_copies_check(&job->own.target, damage->intact + 1, damage->tip,
                                  &job->is_pruned, error);
    struct ledger_import plan = job->plan;
    plan.keep_height = damage->intact;
    plan.may_cut = may_cut;
    plan.context = &copies;
    if (err == APM_OK)
        err = repair_stopped(job, &plan, error);
    if (err == APM_OK && !job->is_by_hand)
        err = await_blocks(job, copies.height, error);
    db_console_close(&copies.withheld);
    return err;
}

/* Such a ledger verifies: only consensus knows that the cluster has another one. */
static enum apm_err look_at_branch(struct job *job, struct command_error *error)
{
    struct command_error ignored = {0};
    json_t *status = nullptr, *args = json_pack("{s:b}", "verbose", 1);
    bool has_answered = ask(&job->own.target, "status", args, &status, &ignored) == APM_OK;
    bool is_left_out = has_answered && json_flag(status, "left_out");

    job->plan.is_dead_branch = has_answered && json_flag(status, "dead_branch");
    json_decref(status);
    json_decref(args);
    if (!is_left_out)
        return APM_OK;
    (void)command_fail(error, APM_ERR_REJECTED,
                       "nothing was removed: T0 recovered the cluster without %s, so it cannot "
                       "fetch another ledger, and its own may be the only copy of the lost blocks",
                       job->own.node.name);
    command_hint(error,
                 "save them with `apm2 ledger export --stale FILE`, then join again with new keys: "
                 "apm2 help node join");
    return APM_ERR_REJECTED;
}

static enum apm_err discard(struct job *job, struct command_error *error)
{
    enum apm_err err =
        tell_and_confirm("the cluster went on without this node's last blocks. This removes "
                         "its whole ledger, also what no other node has, and fetches theirs",
                         error);
    return err == APM_OK ? repair_stopped(job, &job->plan, error) : err;
}

/* ---- a pruned ledger, which cannot be fetched again from genesis ---- */

static bool is_below_base(const struct damage *damage)
{
    /* With a base, a ledger that lacks its very first block has lost the row of its floor. */
    const bool is_pruned = damage->floor > 0 || (damage->base > 0 && damage->finding.height == 1) ||
                           verify_finding_is_of(&damage->finding, VERIFY_TABLE_FLOOR);

    return damage->finding.table != nullptr && is_pruned &&
           (damage->base == 0 || damage->intact < damage->base);
}

/* The node then joins by a state of the others, which must have its newest block. */
static enum apm_err begin_anew(struct job *job, struct command_error *error)
{
    const uint64_t tip = job->damage.tip;
    struct db_console *withheld = nullptr;
    struct ledger_error why = {0};
    struct ledger_import plan = job->plan;
    tell_warning("%s", error->message);
    *error = (struct command_error){0};
    enum apm_err err =
        tell_and_confirm("this removes the node's whole ledger, and it begins again with what "
                         "the others have. A backup in its data directory would keep more",
                         error);
    if (err == APM_OK)
        err = ledger_advise(ledger_withhold_open(plan.database, &withheld, &why), &why, error);
    if (err == APM_OK && tip > 0)
        err = ledger_copies_check(&job->own.target, tip, tip, &job->is_pruned, error);
    if (err == APM_ERR_REJECTED && job->is_pruned)
        err = APM_OK; /* that node has a state above all of this */
    plan.is_dead_branch = true;
    plan.good_epoch = job->damage.finding.good_epoch;
    if (err == APM_OK)
        err = repair_stopped(job, &plan, error);
    if (err == APM_OK && !job->is_by_hand)
        err = await_blocks(job, tip, error);
    db_console_close(&withheld);
    return err;
}

static enum apm_err lift(struct job *job, struct command_error *error)
{
    struct ledger_import plan = job->plan;
    enum apm_err err = tell_and_confirm(
        "the damage is in old blocks that the node cannot execute again. This stops its "
        "consensus for a moment and prunes them, with all older ones and without archiving "
        "them. To keep them, copy another node's backup to ledger.db in the data directory",
        error);
    plan.is_below_base = true;
    if (err == APM_OK)
        err = repair_stopped(job, &plan, error);
    if (err == APM_OK && job->repaired.floor > job->damage.floor)
        job->lifted_floor = job->repaired.floor;
    return err;
}

/* Each round mends the lowest damage. `ret_is_over`: nothing is left to look at. */
static enum apm_err mend_lowest(struct job *job, bool *ret_is_over, struct command_error *error)
{
    const struct damage *damage = &job->damage;
    const bool is_base = verify_finding_is_of(&damage->finding, VERIFY_TABLE_BASE);
    uint64_t base = 0;
    enum apm_err err;

    if (is_base || is_below_base(damage)) {
        err = is_base ? ledger_rebase(&job->own.target, &base, error) : lift(job, error);
        *ret_is_over = err == APM_ERR_NOT_FOUND || (is_base && err == APM_ERR_UNREACHABLE);
        return *ret_is_over ? begin_anew(job, error) : err;
    }
    err = replace(job, error);
    /* What the others have pruned, a node that prunes may give up, too. It needs a newer base. */
    *ret_is_over = err != APM_ERR_REJECTED || !job->is_pruned || damage->floor == 0 ||
                   ledger_rebase(&job->own.target, &base, &(struct command_error){0}) != APM_OK ||
                   base <= damage->intact;
    return *ret_is_over ? err : APM_OK;
}

static enum apm_err mend_all(struct job *job, struct command_error *error)
{
    for (uint32_t round = 0; round < ROUNDS_MAX; round++) {
        bool is_over = false;
        enum apm_err err = mend_lowest(job, &is_over, error);
        if (err != APM_OK || is_over)
            return err;
        *error = (struct command_error){0};
        job->was_mended = true;
        job->repaired.height = job->damage.tip;
        job->damage = (struct damage){0};
        err = look(job, error);
        if (err != APM_OK || !job->damage.is_there)
            return err;
    }
    (void)command_fail(error, APM_ERR_CORRUPT, "the ledger is damaged again after each repair");
    command_hint(error, "check the disk, and " DB_NEW_DATABASE);
    return APM_ERR_CORRUPT;
}

static enum apm_err mend(struct job *job, struct command_error *error)
{
    /* Before salvaging or discarding, too. Other failures are met again below. */
    struct ledger_error why = {0};
    enum apm_err err = verify_rules_at(job->plan.genesis, job->plan.database, &why);
    if (err == APM_ERR_PROGRAM_TOO_OLD || err == APM_ERR_GENESIS)
        return ledger_advise(err, &why, error);
    err = look_at_branch(job, error);
    if (err != APM_OK)
        return err;
    if (job->plan.is_dead_branch)
        return discard(job, error);
    err = look(job, error);
    if (err == APM_ERR_DB_DAMAGED)
        err = salvage(job, error);
    if (err == APM_OK && job->damage.is_there)
        return mend_all(job, error);
    /* No block is lost, but consensus may have given up. */
    job->plan.keep_height = UINT64_MAX;
    return err == APM_OK && job->damage.was_in_files ? repair_stopped(job, &job->plan, error) : err;
}

enum apm_err node_repair(const struct target *target, struct node_repair *ret_result,
                         struct command_error *ret_error)
{
    struct job job = {};

    enum apm_err err = own_node_open(target, "apm2-ledger-repair", &job.own, ret_error);
    job.plan = (struct ledger_import){.genesis = job.own.genesis, .database = &job.own.database};
    if (err == APM_OK)
        err = mend(&job, ret_error);
    own_node_close(&job.own);
    if (err == APM_ERR_DB_DAMAGED)
        command_hint(ret_error, DB_NEW_DATABASE);
    *ret_result = (struct node_repair){
        .was_damaged = job.was_mended || job.damage.is_there || job.damage.was_in_files ||
                       job.repaired.result == LEDGER_CUT,
        .is_intact_again = job.was_mended && !job.damage.is_there,
        .is_back = job.is_back,
        .kept_height = job.repaired.height,
        .raised_floor = job.lifted_floor,
    };
    return err;
}
