/*
 * operator - changes the validators and the T0 keys, and recovers the cluster, with the operations
 * of the apm2 command.
 *
 * Each command is a process on a node's host, so that host's faults hit it. It may fail, or die at
 * any point. The operator then repeats it, as the manual says.
 */
#ifndef APM2_WHOLE_OPERATOR_H
#define APM2_WHOLE_OPERATOR_H

#include "services/cli/ops/base/target.h"
#include "tests/whole/run/run.h"

/* ---- command.c and session.c ---- */

typedef enum apm_err operation(const struct target *target, void *request,
                               struct command_error *ret_error);

/* The target is the host's own node, with the admin's key. CLOSED: the process has died. */
enum apm_err command_run(const struct site *host, const char *name, operation *operate,
                         void *request);
void command_forget_sessions(void);
/* Of a validator that is not faulty, and not `except`. nullptr: there is none. */
struct site *command_draw_host(const struct site *except);

/* Files that the operator has copied to a host. */
struct given_files {
    struct phrase paths[SITES_MAX];
    const char *list[SITES_MAX];
    uint32_t n;
};

void give_key(const struct site *host, const struct sign_pair *pair, struct given_files *files);
/* As many T0 keys as the threshold needs. */
void give_t0_keys(const struct site *host, struct given_files *files);
void give_card(const struct site *host, const struct card *card, struct given_files *files);

static inline struct word_list given_words(const struct given_files *files)
{
    return (struct word_list){files->list, files->n};
}

/* ---- validators.c ---- */

void operator_rotate_key(void);
void operator_replace_disk(void);
void operator_add_validator(void);
void operator_replace_validator(void);
void operator_replace_t0(void);
/* A liar that is shown its own false votes takes its safety file for an old copy, and observes. */
void operator_reinstate_liars(void);
/* After the faults: each node lists the validators and T0 keys that the operator has asked for. */
void check_validators(void);

/* ---- recoveries.c ---- */

void operator_lose_validators(void);
void operator_recover_all(void);
/* After the faults: a recovery that would split the working cluster has to be refused. */
void try_needless_recovery(void);

#endif
