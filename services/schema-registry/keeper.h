/*
 * keeper - keeps the table equal to the catalogue, and knows how much of it is stored.
 *
 * A *check* reads every row, removes the wrong ones and writes the missing ones. It runs whenever
 * the database comes up, and on request. The first check also fills the catalogue from the table,
 * so that the registry has its definitions while consensus is away.
 *
 * Between checks the keeper counts the rows, and writes what is new. If rows have vanished, it
 * writes nothing until the next check: something else has changed the node's database, and quietly
 * repairing this table would keep SchemaRegistryEmpty from telling an operator.
 */
#ifndef APM2_SCHEMA_REGISTRY_KEEPER_H
#define APM2_SCHEMA_REGISTRY_KEEPER_H

#include "common/platform/service/service.h"
#include "services/schema-registry/catalogue.h"
#include "services/schema-registry/store.h"

struct keeper {
    struct catalogue *catalogue;
    struct service_env *env;
    struct store *store;
    uint64_t n_begun, n_ended; /* rounds: a check or a count, and the writes that follow */
    bool is_busy, is_checking, is_hurried, wants_check;
    bool has_loaded;     /* the first check is over */
    bool expects_strays; /* the check under way follows removals from the catalogue */
    bool has_loss;       /* rows have vanished since the last check */
    uint64_t next_ms;
    uint64_t n_changes, n_removals; /* the catalogue's, as far as they were dealt with */

    uint64_t n_stored;  /* entries of the catalogue that the table holds */
    uint64_t n_found;   /* of them, those that the check under way has seen */
    uint64_t n_foreign; /* sound rows of other versions of the program; they stay */
    uint64_t n_new;     /* rows written since the last check began */
    uint64_t n_wrong;   /* rows that it removed, because they had been changed */
};

/* Borrows both. */
void keeper_start(struct keeper *keeper, struct catalogue *catalogue, struct service_env *env);
void keeper_stop(struct keeper *keeper);

/* Asks for a round, with a check or without. It is over once `n_ended` has reached the result. */
uint64_t keeper_hurry(struct keeper *keeper, bool wants_check);
/* The table holds the whole catalogue. */
bool keeper_is_complete(const struct keeper *keeper);

void keeper_turn(struct keeper *keeper, uint64_t now_ms);
uint64_t keeper_deadline_ms(const struct keeper *keeper);

#endif
