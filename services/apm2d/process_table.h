/*
 * process_table - the nodes that one apm2d supervises, and their processes.
 *
 * A node has its services and, before them, one run of `apm2 db migrate`. It is run again when a
 * service refuses the database's schema, which is then empty or restored from a backup, and when
 * a backup of the ledger is copied to a node that runs: it takes in what is of use. In a
 * development cluster a node also has its PostgreSQL, and perhaps a gateway. A node stops in the
 * opposite order, its services all at once. What happens to one service changes nothing for the
 * others. Owns all strings that its children borrow.
 */
#ifndef APM2_PROCESS_TABLE_H
#define APM2_PROCESS_TABLE_H

#include <time.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"
#include "common/platform/service/program.h"
#include "common/pure/base/limits.h"
#include "services/apm2d/child.h"

enum {
    CHILD_POSTGRES,
    CHILD_MIGRATE,
    CHILD_SERVICES, /* the first: + enum node_service */
    CHILD_CONSENSUS = CHILD_SERVICES + NODE_SERVICE_CONSENSUS,
    CHILD_GATEWAY = CHILD_SERVICES + NODE_SERVICE_END,
    CHILDREN_N,
};

enum node_want { WANT_UP, WANT_DOWN, WANT_RESTART /* down, then up */ };

struct table_node {
    const char *name;
    const char *backup; /* of its ledger, which may be put there to be taken in */
    /* When it last changed, of what was looked at while the node ran. */
    struct timespec backup_seen;
    bool is_taking; /* such a look is under way */
    bool is_paused; /* consensus has to be down for it */
    enum node_want want;
    struct child children[CHILDREN_N];
};

struct process_table;

[[nodiscard]] struct process_table *process_table_new(void);
void process_table_destroy(struct process_table **table);

uint32_t process_table_n(const struct process_table *table);
struct table_node *process_table_node(struct process_table *table, uint32_t i);
/* nullptr if there is none of this name. */
struct table_node *process_table_find(struct process_table *table, const char *name);

/* For process_table_read.h: another node, named; a text that lives as long as the table. */
struct table_node *process_table_add(struct process_table *table, const char *name);
const char *process_table_keep(struct process_table *table, const char *a, const char *b);

/* For a whole node. Services that had failed or were stopped alone are started again. */
void process_table_want(struct table_node *node, enum node_want want);

/* Of one service. REJECTED while its node is down or going down. */
[[nodiscard]] enum apm_err process_table_want_service(struct table_node *node,
                                                      enum node_service service,
                                                      enum node_want want, uint64_t now_ms);

/* Starts and stops what is due. */
/* `absent_ms` says how much later than planned this turn comes (restart_policy_excuse). */
void process_table_turn(struct process_table *table, uint64_t absent_ms, uint64_t now_ms);
uint64_t process_table_deadline_ms(const struct process_table *table);
/* Collects every child that has ended. */
void process_table_reap(struct process_table *table, uint64_t now_ms);
/* A message of a child. Messages of other processes are ignored. */
void process_table_heard(struct process_table *table, pid_t pid, const char *words,
                         uint64_t now_ms);
void process_table_reload(struct process_table *table);
bool process_table_is_down(const struct process_table *table);

struct process_summary {
    uint32_t n_services;
    uint32_t n_up;
    bool is_settled;    /* no process is still starting */
    bool is_overdue;    /* a process hangs and cannot be killed */
    const char *status; /* a validator's own words; "" */
};

struct process_summary process_table_summary(const struct process_table *table, uint64_t now_ms);

/* "n1/consensus failed, n2/anti-entropy waiting": every service that is not up; while
 * stopping (`is_ending`) everything that still runs. */
void process_table_list_amiss(const struct process_table *table, bool is_ending,
                              struct buf *ret_text);

#endif
