#include "services/apm2d/process_table.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

#define STRINGS_MAX (VALIDATORS_MAX * 32u)
constexpr unsigned MIGRATE_HEAD_START_MS = 3000;

struct process_table {
    uint32_t n;
    struct table_node nodes[VALIDATORS_MAX];
    char *strings[STRINGS_MAX];
    uint32_t n_strings;
};

struct process_table *process_table_new(void)
{
    return mem_new(1, sizeof(struct process_table));
}

void process_table_destroy(struct process_table **table)
{
    if (*table == nullptr)
        return;
    for (uint32_t i = 0; i < (*table)->n_strings; i++)
        free((*table)->strings[i]);
    for (uint32_t i = 0; i < (*table)->n; i++)
        for (uint32_t j = 0; j < CHILDREN_N; j++)
            sandbox_release(&(*table)->nodes[i].children[j].sandbox);
    free(*table);
    *table = nullptr;
}

const char *process_table_keep(struct process_table *table, const char *a, const char *b)
{
    MUST(table->n_strings < STRINGS_MAX);
    char *text = mem_printf("%s%s", a, b);
    table->strings[table->n_strings++] = text;
    return text;
}

struct table_node *process_table_add(struct process_table *table, const char *name)
{
    MUST(table->n < VALIDATORS_MAX);
    struct table_node *node = &table->nodes[table->n++];
    node->name = process_table_keep(table, name, "");
    return node;
}

uint32_t process_table_n(const struct process_table *table)
{
    return table->n;
}

struct table_node *process_table_node(struct process_table *table, uint32_t i)
{
    MUST(i < table->n);
    return &table->nodes[i];
}

struct table_node *process_table_find(struct process_table *table, const char *name)
{
    for (uint32_t i = 0; i < table->n; i++) {
        if (strcmp(table->nodes[i].name, name) == 0)
            return &table->nodes[i];
    }
    return nullptr;
}

/* Nobody need wait for it: it is tried again, but may fail for long. */
static bool is_failing(const struct child *child)
{
    return child->policy.state == PROCESS_FAILED || child->policy.state == PROCESS_FENCED;
}

static bool is_node_down(const struct table_node *node)
{
    for (uint32_t i = 0; i < CHILDREN_N; i++) {
        if (!restart_policy_is_down(&node->children[i].policy))
            return false;
    }
    return true;
}

static bool are_services_down(const struct table_node *node)
{
    for (uint32_t i = CHILD_MIGRATE; i < CHILDREN_N; i++) {
        if (!restart_policy_is_down(&node->children[i].policy))
            return false;
    }
    return true;
}

void process_table_want(struct table_node *node, enum node_want want)
{
    node->want = want;
    for (uint32_t i = 0; i < CHILDREN_N; i++) {
        struct child *child = &node->children[i];
        child->is_held = false;
        if (is_failing(child))
            child->policy.state = PROCESS_STOPPED;
    }
}

/* The database has its schema. On an installed host the services do not wait long for it: they say
 * themselves that their database is away, and work as far as they can. */
static bool may_run_services(const struct table_node *node, uint64_t now_ms)
{
    const struct restart_policy *migrate = &node->children[CHILD_MIGRATE].policy;
    if (!child_exists(&node->children[CHILD_MIGRATE]) || migrate->state == PROCESS_DONE ||
        node->is_taking)
        return true;
    bool is_host = !child_exists(&node->children[CHILD_POSTGRES]);
    /* While a backup is taken in, consensus has to be down. */
    if (access(node->backup, F_OK) == 0)
        return false;
    return is_host && migrate->state != PROCESS_STOPPED &&
           now_ms - migrate->started_ms >= MIGRATE_HEAD_START_MS;
}

enum apm_err process_table_want_service(struct table_node *node, enum node_service service,
                                        enum node_want want, uint64_t now_ms)
{
    struct child *child = &node->children[CHILD_SERVICES + service];
    if (!child_exists(child))
        return APM_ERR_NOT_FOUND;
    if (node->want != WANT_UP)
        return APM_ERR_REJECTED;
    child->is_held = want == WANT_DOWN;
    if (want == WANT_DOWN)
        child_stop(child, now_ms);
    else if (child->policy.state == PROCESS_STOPPED && !may_run_services(node, now_ms))
        return APM_OK; /* with the others, as soon as they may */
    else if (want == WANT_UP)
        child_start(child, now_ms);
    else
        child_restart(child, now_ms);
    return APM_OK;
}

static void start_if_stopped(struct child *child, uint64_t now_ms)
{
    if (child_exists(child) && child->policy.state == PROCESS_STOPPED && !child->is_held)
        child_start(child, now_ms);
}

static void bring_up(struct table_node *node, uint64_t now_ms)
{
    start_if_stopped(&node->children[CHILD_POSTGRES], now_ms);
    /* Waits for the database itself, however long its recovery takes. */
    start_if_stopped(&node->children[CHILD_MIGRATE], now_ms);
    for (uint32_t i = CHILD_SERVICES; i < CHILDREN_N && may_run_services(node, now_ms); i++) {
        if (i != CHILD_CONSENSUS || !node->is_paused)
            start_if_stopped(&node->children[i], now_ms);
    }
}

/* A backup that came while the node runs. What was looked at and stays there, as one that cannot be
 * read, is looked at again once it has changed. */
static void look_for_backup(struct table_node *node)
{
    struct child *migrate = &node->children[CHILD_MIGRATE];
    struct stat info;
    if (migrate->policy.state != PROCESS_DONE)
        return;
    node->is_taking = node->is_paused = false;
    if (stat(node->backup, &info) != 0 || (info.st_ctim.tv_sec == node->backup_seen.tv_sec &&
                                           info.st_ctim.tv_nsec == node->backup_seen.tv_nsec))
        return;
    node->backup_seen = info.st_ctim;
    node->is_taking = true;
    migrate->policy.state = PROCESS_STOPPED;
}

static void bring_down(struct table_node *node, uint64_t now_ms)
{
    node->is_taking = node->is_paused = false;
    for (uint32_t i = CHILD_MIGRATE; i < CHILDREN_N; i++)
        child_stop(&node->children[i], now_ms);
    if (are_services_down(node))
        child_stop(&node->children[CHILD_POSTGRES], now_ms);
}

void process_table_turn(struct process_table *table, uint64_t absent_ms, uint64_t now_ms)
{
    for (uint32_t i = 0; i < table->n; i++) {
        struct table_node *node = &table->nodes[i];
        for (uint32_t j = 0; j < CHILDREN_N; j++) {
            restart_policy_excuse(&node->children[j].policy, absent_ms, now_ms);
            child_turn(&node->children[j], now_ms);
        }
        if (node->want != WANT_UP)
            bring_down(node, now_ms);
        if (node->want == WANT_RESTART && is_node_down(node))
            node->want = WANT_UP;
        if (node->want == WANT_UP) {
            look_for_backup(node);
            bring_up(node, now_ms);
        }
    }
}

uint64_t process_table_deadline_ms(const struct process_table *table)
{
    uint64_t first = CLOCK_NEVER;
    for (uint32_t i = 0; i < table->n; i++) {
        for (uint32_t j = 0; j < CHILDREN_N; j++) {
            uint64_t deadline = child_deadline_ms(&table->nodes[i].children[j]);
            first = deadline < first ? deadline : first;
        }
    }
    return first;
}

static bool has_exited_with(int status, enum apm_err err)
{
    return WIFEXITED(status) && WEXITSTATUS(status) == apm_err_exit(err);
}

static void ended(struct table_node *node, uint32_t which, int status, uint64_t now_ms)
{
    struct restart_policy *migrate = &node->children[CHILD_MIGRATE].policy;
    const struct child *child = &node->children[which];
    if (which == CHILD_MIGRATE && has_exited_with(status, APM_ERR_FENCED)) {
        /* A backup is of use, and consensus in its way. */
        node->is_paused = true;
        child_stop(&node->children[CHILD_CONSENSUS], now_ms);
    }
    /* The exit code of a service that refuses its settings or its database's schema. */
    if (which >= CHILD_SERVICES && which != CHILD_GATEWAY && migrate->state == PROCESS_DONE &&
        child->policy.state != PROCESS_STOPPED && has_exited_with(status, APM_ERR_SCHEMA_VERSION))
        migrate->state = PROCESS_STOPPED;
}

static void reap_one(struct process_table *table, pid_t pid, int status, uint64_t now_ms)
{
    for (uint32_t i = 0; i < table->n; i++) {
        struct table_node *node = &table->nodes[i];
        for (uint32_t j = 0; j < CHILDREN_N; j++) {
            if (!child_exited(&node->children[j], pid, status, now_ms))
                continue;
            ended(node, j, status, now_ms);
            return;
        }
    }
}

void process_table_reap(struct process_table *table, uint64_t now_ms)
{
    for (;;) {
        int status = 0;
        pid_t pid = waitpid(-1, &status, WNOHANG);
        if (pid <= 0)
            return;
        reap_one(table, pid, status, now_ms);
    }
}

void process_table_heard(struct process_table *table, pid_t pid, const char *words, uint64_t now_ms)
{
    for (uint32_t i = 0; i < table->n; i++) {
        for (uint32_t j = 0; j < CHILDREN_N; j++) {
            struct child *child = &table->nodes[i].children[j];
            if (restart_policy_has_process(&child->policy) && child->pid == pid)
                child_said(child, words, now_ms);
        }
    }
}

void process_table_reload(struct process_table *table)
{
    for (uint32_t i = 0; i < table->n; i++) {
        for (uint32_t j = 0; j < CHILDREN_N; j++)
            child_reload(&table->nodes[i].children[j]);
    }
}

bool process_table_is_down(const struct process_table *table)
{
    for (uint32_t i = 0; i < table->n; i++) {
        if (!is_node_down(&table->nodes[i]))
            return false;
    }
    return true;
}

static void look_at(const struct table_node *node, const struct child *child, uint64_t now_ms,
                    struct process_summary *sight)
{
    bool is_up = child->policy.state == PROCESS_UP;
    bool is_wanted = node->want == WANT_UP && !child->is_held;
    sight->n_services++;
    sight->n_up += is_up;
    if (is_wanted && !is_up && !is_failing(child))
        sight->is_settled = false;
    if (restart_policy_is_overdue(&child->policy, now_ms))
        sight->is_overdue = true;
}

struct process_summary process_table_summary(const struct process_table *table, uint64_t now_ms)
{
    struct process_summary sight = {.is_settled = true, .status = ""};
    for (uint32_t i = 0; i < table->n; i++) {
        const struct table_node *node = &table->nodes[i];
        const struct child *consensus = &node->children[CHILD_CONSENSUS];
        for (uint32_t j = CHILD_SERVICES; j < CHILDREN_N; j++)
            if (child_exists(&node->children[j]))
                look_at(node, &node->children[j], now_ms, &sight);
        if (sight.status[0] == 0)
            sight.status = consensus->status;
    }
    return sight;
}

static bool is_amiss(const struct child *child, bool is_ending)
{
    return is_ending ? restart_policy_has_process(&child->policy)
                     : child->policy.state != PROCESS_UP;
}

void process_table_list_amiss(const struct process_table *table, bool is_ending,
                              struct buf *ret_text)
{
    for (uint32_t i = 0; i < table->n; i++) {
        for (uint32_t j = is_ending ? CHILD_POSTGRES : CHILD_SERVICES; j < CHILDREN_N; j++) {
            const struct child *child = &table->nodes[i].children[j];
            if (child_exists(child) && is_amiss(child, is_ending))
                (void)buf_printf(ret_text, "%s%s/%s %s", ret_text->size > 0 ? ", " : "",
                                 child->node, child->service,
                                 process_state_text(child->policy.state));
        }
    }
}
