/*
 * registry - the service's state: the schemas of genesis and of later rules, and their table.
 *
 * Built-in texts are checked against genesis before anything is served: what differs ends the
 * service (GENESIS). Whenever the database comes up, they replace what its table says otherwise.
 * Without a database they are served all the same.
 */
#ifndef APM2_SCHEMA_REGISTRY_H
#define APM2_SCHEMA_REGISTRY_H

#include <jansson.h>

#include "common/platform/keys/kernel_schema.h"
#include "common/platform/service/service.h"
#include "services/schema-registry/store.h"

/* The first version of a type's schema. */
struct schema_entry {
    struct hash digest;
    const struct kernel_schema *schema;
    uint64_t rules; /* it is in force from this version on */
};

struct registry {
    struct service_env *env;
    struct store *store;
    uint64_t asker; /* the ticket of who waits for the next check; 0: nobody */
    bool is_stored; /* the table holds all of them, each as its digest says */
    struct schema_entry entries[GENESIS_SCHEMAS_MAX]; /* by type */
    uint32_t n_entries;
    uint64_t rules;          /* the newest version that is known to be in force */
    uint64_t rules_asked_ms; /* when consensus was last asked for it */
};

static inline bool registry_is_in_force(const struct registry *registry,
                                        const struct schema_entry *entry)
{
    return entry->rules <= registry->rules;
}
uint32_t registry_count_in_force(const struct registry *registry);
/* While a schema waits for later rules, asks this node's consensus which rules are in force. */
void registry_follow_rules(struct registry *registry);

extern const struct admin_query registry_queries[];
/* To who asked for `renew`, if anybody did. */
void registry_answer_renewed(struct registry *registry, const struct store_found *found);

enum apm_err registry_start(void *state, struct service_env *env);
void registry_turn(void *state, uint64_t now_ms);
void registry_stop(void *state);
void registry_health(void *state, struct health *health);

#endif
