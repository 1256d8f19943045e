#include "common/platform/db/db_checkup.h"

#include <stdlib.h>

#include "common/platform/db/db_inspect.h"
#include "common/platform/db/db_open.h"
#include "common/platform/os/blocking_call.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"

/* Most trouble is over sooner, as when a session was ended. */
constexpr unsigned GRACE_MS = 2000;
constexpr unsigned AGAIN_MS = 4000;
constexpr unsigned ANSWER_MS = 5000;
/* A thread that takes longer is left to itself. */
constexpr unsigned GIVE_UP_MS = 30000;
constexpr unsigned TRIAL_PERIOD_MS = 30000;

/* Belongs to the thread until the call is done. */
struct db_inspection {
    char *conninfo, *name, *node;
    struct db_sight sight;
};

void db_checkup_init(struct db_checkup *checkup, const struct db_setup *setup)
{
    *checkup = (struct db_checkup){
        .conninfo = mem_strdup(setup->conninfo),
        .name = mem_printf("apm2-checkup/%s", setup->node),
        .node = mem_strdup(setup->node),
        .tries_connecting = setup->tries_connecting,
    };
}

void db_checkup_release(struct db_checkup *checkup)
{
    blocking_call_end(&checkup->call);
    db_open_end(&checkup->trial);
    free(checkup->conninfo);
    free(checkup->name);
    free(checkup->node);
    *checkup = (struct db_checkup){.conninfo = nullptr};
}

/* ---- a new connection on trial ---- */

static void end_trial(struct db_checkup *checkup, uint64_t now_ms)
{
    char detail[DB_DETAIL_MAX];
    PGconn *conn = nullptr;

    checkup->has_trial_failed =
        !db_open_is_done(checkup->trial) || db_open_take(checkup->trial, &conn, detail) != APM_OK;
    PQfinish(conn);
    db_open_end(&checkup->trial);
    checkup->trial_ms = now_ms + TRIAL_PERIOD_MS;
}

static void turn_trial(struct db_checkup *checkup, uint64_t now_ms)
{
    const struct db_target target = {.conninfo = checkup->conninfo,
                                     .name = checkup->name,
                                     .host_timeout_s = DB_OPEN_HOST_S,
                                     .is_trial = true};

    if (checkup->trial != nullptr) {
        if (db_open_is_done(checkup->trial) || now_ms >= checkup->trial_ms)
            end_trial(checkup, now_ms);
    } else if (checkup->trial_ms == 0 || checkup->trouble_ms != 0) {
        checkup->trial_ms = now_ms + TRIAL_PERIOD_MS;
    } else if (now_ms >= checkup->trial_ms) {
        checkup->trial = db_open_start(&target);
        checkup->trial_ms = now_ms + GIVE_UP_MS;
    }
}

/* ---- the inspection ---- */

static void inspect(void *work)
{
    struct db_inspection *inspection = work;
    const struct db_console_setup setup = {
        .conninfo = inspection->conninfo, .program = inspection->name, .timeout_ms = ANSWER_MS};
    struct db_console *console = db_inspect(&setup, inspection->node, &inspection->sight);

    db_console_close(&console);
}

static void release_inspection(void *work)
{
    struct db_inspection *inspection = work;

    free(inspection->conninfo);
    free(inspection->name);
    free(inspection->node);
    free(inspection);
}

static void begin_inspection(struct db_checkup *checkup, uint64_t now_ms)
{
    struct db_inspection *inspection = mem_new(1, sizeof(*inspection));

    inspection->conninfo = mem_strdup(checkup->conninfo);
    inspection->name = mem_strdup(checkup->name);
    inspection->node = mem_strdup(checkup->node);
    checkup->inspection = inspection;
    checkup->call = blocking_call_start(inspect, release_inspection, inspection);
    checkup->due_ms = now_ms + (checkup->call != nullptr ? GIVE_UP_MS : AGAIN_MS);
    if (checkup->call == nullptr)
        release_inspection(inspection);
}

static void end_inspection(struct db_checkup *checkup, const struct db_symptoms *symptoms,
                           uint64_t now_ms)
{
    static const struct db_sight unanswered = {.refusal.is_silent = true};
    static const struct db_symptoms none = {.known = DB_CAUSE_NONE};
    const enum db_cause before = checkup->finding.cause;

    db_diagnose(symptoms != nullptr ? symptoms : &none,
                blocking_call_is_done(checkup->call) ? &checkup->inspection->sight : &unanswered,
                &checkup->finding);
    blocking_call_end(&checkup->call);
    checkup->due_ms = now_ms + AGAIN_MS;
    if (checkup->finding.cause == DB_CAUSE_NONE)
        checkup->has_trial_failed = false;
    else if (checkup->finding.cause != before)
        LOG_WARN("database_fault", F_STR("detail", checkup->finding.detail));
}

void db_checkup_turn(struct db_checkup *checkup, const struct db_symptoms *symptoms,
                     uint64_t now_ms)
{
    if (checkup->tries_connecting)
        turn_trial(checkup, now_ms);
    if (symptoms == nullptr && !checkup->has_trial_failed) {
        blocking_call_end(&checkup->call);
        checkup->trouble_ms = 0;
        checkup->finding.cause = DB_CAUSE_NONE;
    } else if (checkup->trouble_ms == 0) {
        checkup->trouble_ms = now_ms;
        checkup->due_ms = now_ms + GRACE_MS;
    } else if (checkup->call == nullptr) {
        if (now_ms >= checkup->due_ms)
            begin_inspection(checkup, now_ms);
    } else if (blocking_call_is_done(checkup->call) || now_ms >= checkup->due_ms) {
        end_inspection(checkup, symptoms, now_ms);
    }
}
