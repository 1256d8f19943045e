/*
 * registry - the service's state: the catalogue, what fills it and what stores it.
 *
 * Built-in texts are checked against genesis before anything is served: what differs ends the
 * service (GENESIS). The catalogue is served with or without a database, and with or without
 * consensus.
 */
#ifndef APM2_SCHEMA_REGISTRY_H
#define APM2_SCHEMA_REGISTRY_H

#include "services/schema-registry/follower.h"
#include "services/schema-registry/keeper.h"

struct registry;
typedef enum apm_err registry_answer(struct registry *registry, const json_t *args,
                                     struct buf *ret_body);

/* A query that waits for a pass of the follower, and then for a round of the keeper. */
struct waiting_query {
    registry_answer *answer; /* nullptr: the place is free */
    uint64_t ticket;
    json_t *args;
    bool wants_check;
    uint64_t pass;
    uint64_t round; /* 0: it still waits for the pass */
    uint64_t until_ms;
};

struct registry {
    struct service_env *env;
    struct catalogue catalogue;
    struct follower follower;
    struct keeper keeper;
    struct waiting_query waiting[ADMIN_TICKETS_MAX];
};

/* queries.c */
extern const struct admin_query registry_queries[];
void queries_turn(struct registry *registry, uint64_t now_ms);
uint64_t queries_deadline_ms(const struct registry *registry);
void queries_stop(struct registry *registry);

/* registry.c: what the service frame calls. */
enum apm_err registry_start(void *state, struct service_env *env);
void registry_turn(void *state, uint64_t now_ms);
uint64_t registry_deadline_ms(void *state);
void registry_stop(void *state);
void registry_health(void *state, struct health *health);
void registry_report(void *state, struct health_reports *reports);

#endif
