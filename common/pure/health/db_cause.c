#include "common/pure/health/db_cause.h"

#include <stdio.h>
#include <string.h>

static struct db_finding finding_of(enum db_cause cause, const char *detail)
{
    struct db_finding finding = {.cause = cause};

    (void)snprintf(finding.detail, sizeof(finding.detail), "%s", detail);
    return finding;
}

static bool begins(const char *text, const char *start)
{
    return strncmp(text, start, strlen(start)) == 0;
}

static enum db_cause cause_of_state(const char *state, enum db_cause otherwise)
{
    if (begins(state, "28") || begins(state, "42501"))
        return DB_CAUSE_DENIES;
    if (begins(state, "53300"))
        return DB_CAUSE_CONNECTIONS;
    if (begins(state, "53100"))
        return DB_CAUSE_FULL;
    if (begins(state, "42P01") || begins(state, "42703"))
        return DB_CAUSE_INCOMPLETE;
    return begins(state, "25006") ? DB_CAUSE_READ_ONLY : otherwise;
}

/* While one session writes the log, the others wait for it on a lightweight lock. PostgreSQL 17 has
 * changed the spelling of BufferIO. */
static bool waits_for_disk(const struct db_wait *wait)
{
    return strcmp(wait->type, "IO") == 0 || strcmp(wait->event, "BufferIO") == 0 ||
           strcmp(wait->event, "BufferIo") == 0 ||
           (strcmp(wait->type, "LWLock") == 0 && begins(wait->event, "WAL"));
}

struct db_finding db_wait_finding(const struct db_wait *wait)
{
    struct db_finding finding = {.cause = DB_CAUSE_NONE};

    if (strcmp(wait->event, "SyncRep") == 0) {
        finding = finding_of(DB_CAUSE_STANDBY, "a commit waits for a synchronous standby");
    } else if (wait->blockers[0] != 0) {
        finding = (struct db_finding){.cause = DB_CAUSE_LOCK, .pid = wait->blocker_pid};
        (void)snprintf(finding.detail, sizeof(finding.detail),
                       "a statement waits for a lock that session %s holds", wait->blockers);
    } else if (waits_for_disk(wait)) {
        finding.cause = DB_CAUSE_IO;
        (void)snprintf(finding.detail, sizeof(finding.detail),
                       "a statement waits for the server's disk (I/O: %s)", wait->event);
    }
    return finding;
}

/* A session that waits for a standby or a disk keeps its locks, so those come before a lock. Every
 * long statement reads and writes at times, so I/O counts only if an answer is overdue. */
static struct db_finding find_wait(const struct db_sight *sight, bool is_overdue)
{
    static const uint8_t rank[DB_CAUSE_END] = {
        [DB_CAUSE_LOCK] = 1, [DB_CAUSE_IO] = 2, [DB_CAUSE_STANDBY] = 3};
    struct db_finding worst = {.cause = DB_CAUSE_NONE};

    for (uint32_t i = 0; i < sight->n_waits; i++) {
        const struct db_finding found = db_wait_finding(&sight->waits[i]);
        if (sight->waits[i].waited_ms >= DB_WAIT_LEAST_MS &&
            rank[found.cause] > rank[worst.cause] && (is_overdue || found.cause != DB_CAUSE_IO))
            worst = found;
    }
    return worst;
}

static bool is_any_running(const struct db_sight *sight)
{
    for (uint32_t i = 0; i < sight->n_waits; i++)
        if (!sight->waits[i].awaits_client && sight->waits[i].waited_ms >= DB_WAIT_LEAST_MS)
            return true;
    return false;
}

/* The look may fall between two attempts, when no session waits. The last wait then stands. */
static struct db_finding judge_silence(const struct db_sight *sight, const struct db_finding *last)
{
    if (last->cause == DB_CAUSE_STANDBY || last->cause == DB_CAUSE_LOCK ||
        last->cause == DB_CAUSE_IO)
        return *last;
    if (is_any_running(sight))
        return finding_of(DB_CAUSE_FAILS, "the server does not finish a statement in time");
    return finding_of(DB_CAUSE_SILENT,
                      "a statement got no answer, although the server is not working on it and "
                      "accepts new connections; a proxy or a failover may have cut the connection");
}

static struct db_finding judge_refusal(const struct db_sight *sight)
{
    if (sight->refusal.is_silent)
        return finding_of(DB_CAUSE_SILENT, "a new connection gets no answer either; the server "
                                           "hangs, or a proxy or firewall lets nothing through");
    return finding_of(cause_of_state(sight->refusal.state, DB_CAUSE_REFUSES), sight->message);
}

static struct db_finding judge(const struct db_symptoms *symptoms, const struct db_sight *sight,
                               const struct db_finding *last)
{
    if (!sight->is_connected)
        return judge_refusal(sight);
    if (sight->is_standby)
        return finding_of(DB_CAUSE_READ_ONLY, "the server is a standby");
    if (sight->is_read_only)
        return finding_of(DB_CAUSE_READ_ONLY, "default_transaction_read_only is on");
    if (symptoms->known == DB_CAUSE_FOREIGN || symptoms->known == DB_CAUSE_REPLACED)
        return finding_of(symptoms->known, symptoms->detail);
    const struct db_finding wait = find_wait(sight, symptoms->is_slow || symptoms->has_timed_out ||
                                                        symptoms->known != DB_CAUSE_NONE);
    if (wait.cause != DB_CAUSE_NONE)
        return wait;
    if (symptoms->known != DB_CAUSE_NONE)
        return finding_of(symptoms->known, symptoms->detail);
    if (symptoms->state[0] != 0)
        return finding_of(cause_of_state(symptoms->state, DB_CAUSE_FAILS), symptoms->detail);
    return symptoms->has_timed_out || (symptoms->is_slow && sight->n_waits == 0)
               ? judge_silence(sight, last)
               : (struct db_finding){.cause = DB_CAUSE_NONE};
}

void db_diagnose(const struct db_symptoms *symptoms, const struct db_sight *sight,
                 struct db_finding *finding)
{
    *finding = judge(symptoms, sight, finding);
}
