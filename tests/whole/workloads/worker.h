/*
 * worker - a thread of a client program, which repeats the step of one workload.
 *
 * A step uses libapm2 as a user does, and has each answer checked. It may fail while there are
 * faults. After they have ended, each worker has to complete a step.
 */
#ifndef APM2_WHOLE_WORKER_H
#define APM2_WHOLE_WORKER_H

#include <inttypes.h>

#include "common/platform/schema/definition_json.h"
#include "services/libapm2/apm2_command.h"
#include "services/libapm2/apm2_objects.h"
#include "tests/whole/checkers/answers.h"
#include "tests/whole/run/run.h"

struct worker {
    const struct workload *workload;
    const struct user *user;
    struct apm2_session *session;
    struct job *job;
    struct phrase stream; /* its name for chance_use */
    uint32_t number, pause_ms, n_steps;
    uint32_t space;                  /* of the session in this step */
    void *memory;                    /* the workload's own */
    bool has_failed;                 /* a call of this step got no decision */
    struct apm2_error_detail detail; /* of the last call */
    struct apm2_call *call;          /* the last one */
};

/* Adds the clients that the seed draws to the script. */
void workers_draw(void);
void workers_start(void);
/* What they know is void once a recovery has cut blocks. */
void workers_kill(void);
/* If they were killed. */
void workers_start_again(void);
void workers_finish(uint64_t until_us);

struct apm2_session *worker_open_session(const char *key_path);
/* Sometimes short, while there are faults. */
uint64_t draw_timeout_ms(void);
/* A text that no other call of this function gives. */
struct phrase unique_name(void);

/* Traces a call's result, and returns `is_ok`. `refusals` names the errors that are a lawful
 * decision. Any other error has to be one that a fault explains. */
bool worker_note(struct worker *worker, const char *what, bool is_ok, const char *refusals);
/* Closes the last call, and returns the place for the next. */
struct apm2_call **worker_next_call(struct worker *worker);
/* Waits for that call, and notes its result. */
bool worker_await(struct worker *worker, const char *what, bool has_started, const char *refusals);
bool worker_apply(struct worker *worker, const char *type, const char *fields,
                  const char *refusals);
/* The caller releases the answer. nullptr: there is none. */
json_t *worker_ask(struct worker *worker, const char *verb, const char *args, const char *refusals);

static inline bool worker_got(const struct worker *worker, const char *error)
{
    return strcmp(worker->detail.error, error) == 0;
}

#define NO_ROOM " STATE_FULL LEASE_SHARE_FULL ACTOR_SHARE_FULL OBJECT_SHARE_FULL LEASE_QUEUE_FULL"

static inline struct phrase draw_resource(void)
{
    return phrase("r/%u", draw(0, 2));
}

static inline struct phrase draw_object(void)
{
    return phrase(PLAIN_PREFIX "%u", draw(0, 5));
}

/* For a step that only reads: it may turn to the namespace of the random events. */
void worker_draw_space(struct worker *worker);
/* Often the name of a lease or an object that has changed lately in the step's namespace. */
struct phrase draw_known_name(const struct worker *worker, enum subject subject);
/* Recent records are more likely. The namespace must have one. */
uint64_t draw_seq(const struct worker *worker);

/* These have their answers checked. The first returns the revision, or 0. */
uint64_t read_object(struct worker *worker, const char *name);
/* Puts a value that witnesses replace by its digest, or one just below that size. */
void put_large_value(struct worker *worker, const char *name);
void put_value_of_size(struct worker *worker, const char *name, uint32_t size);
void prove_object(struct worker *worker, const char *name);
/* Returns the verifier's report on a proof, which is made with genesis alone. */
json_t *verify_proof(const char *text);
/* The fields of a KeyRotated event, apart from the old key. */
struct phrase rotation_fields(const struct key *old, const struct key *next);
/* `name` is that of a shipped definition. */
bool register_type(struct worker *worker, const char *name, const char *prefix,
                   const struct definition_options *options);

/* Compares the result of the worker's last call, which wrote this value, with the history. */
void check_write(const struct worker *worker, const char *value, bool is_ok, uint64_t revision);

/* X(name, the version of the rules that it needs, weight) */
#define WORKLOADS(X)                                                                               \
    X(hold_lease, 3, 4)                                                                            \
    X(acquire_lease, 1, 2)                                                                         \
    X(renew_with_grace, 4, 2)                                                                      \
    X(write_objects, 3, 3)                                                                         \
    X(write_burst, 3, 1)                                                                           \
    X(write_branches, 4, 1)                                                                        \
    X(read_objects, 3, 2)                                                                          \
    X(read_leases, 1, 2)                                                                           \
    X(read_ledger, 1, 1)                                                                           \
    X(prove, 1, 2)                                                                                 \
    X(follow_watch, 1, 4)                                                                          \
    X(large_values, 3, 2)                                                                          \
    X(watch_old_and_new, 1, 1)                                                                     \
    X(work_item, 3, 1)                                                                             \
    X(approval, 3, 1)                                                                              \
    X(tenant, 1, 2)                                                                                \
    X(stranger, 3, 1)                                                                              \
    X(submit_bundles, 1, 1)                                                                        \
    X(inspect_node, 1, 2)

/* The same for the clients of gateways. */
#define ETCD_WORKLOADS(X)                                                                          \
    X(etcd_requests, 3, 2)                                                                         \
    X(etcd_burst, 3, 1)                                                                            \
    X(etcd_pages, 3, 2)                                                                            \
    X(etcd_compact, 3, 1)                                                                          \
    X(etcd_grow, 3, 2)                                                                             \
    X(etcd_lease, 3, 2)                                                                            \
    X(etcd_lock, 3, 2)                                                                             \
    X(etcd_watch, 3, 4)

#define WORKLOAD_STEP(name, rules, weight) void step_##name(struct worker *worker);
WORKLOADS(WORKLOAD_STEP)
ETCD_WORKLOADS(WORKLOAD_STEP)
/* A run with the namespace of lab.h has one more worker for this. */
void step_random_events(struct worker *worker);
/* So has a run with the feature of this name. */
void step_greedy_neighbour(struct worker *worker);
/* So has a run with both the lab and a joint namespace. */
void step_member(struct worker *worker);
/* So has one run in eight, for values of up to a MiB. */
void step_bulky_values(struct worker *worker);
/* Only a script asks for these. */
void step_frozen_release(struct worker *worker);
void step_timed_values(struct worker *worker);
void step_timed_file(struct worker *worker);
/* A run with rival gateways has two more workers for this. */
void step_etcd_rivals(struct worker *worker);
/* A run with a shared lock has two more workers for each of these. */
void step_shared_lock(struct worker *worker);
void step_etcd_shared_lock(struct worker *worker);
/* Has T0 give the key all rights below the prefix in the joint namespace, unless it has them. False
 * if that has not taken effect yet. */
bool join_consortium(const struct key *key, const char *prefix);
/* Has T0 limit reads by prefix there, for good. False if that has not taken effect yet. */
bool limit_reads(void);
/* The worker's session, which is in the joint namespace, tries to read what the rival keeps. */
void pry(struct worker *worker, const struct key *rival);

#endif
