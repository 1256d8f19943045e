#include "services/consensus/reads/serve/query_rule.h"

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"

struct query_rule {
    enum read_subject subject;
    const char *argument; /* that has the subject's name */
};

/* A handler that asks about each item still needs an asker that can read something. */
#define RULE_ITEMS SUBJECT_ACTIVITY, nullptr
#define RULE_CLUSTER SUBJECT_CLUSTER, nullptr
#define RULE_NAME(argument) SUBJECT_NAME, argument
#define RULE_LEASE SUBJECT_LEASE, "resource"
#define RULE_OWN_KEY SUBJECT_OWN_KEY, nullptr

/* No actor's query is of these audiences. If one came here, it would need the widest right. */
#define RULE_OF_OPERATOR SUBJECT_EVERYTHING, nullptr
#define RULE_OF_ANYBODY RULE_OF_OPERATOR
#define RULE_OF_PROVER RULE_OF_OPERATOR
#define RULE_OF_READER(rule) RULE_##rule
/* The arguments of these need not name a namespace, so only their handlers can check a name. */
#define RULE_OF_ACTOR(rule) RULE_WITHOUT_NAMESPACE_##rule
#define RULE_WITHOUT_NAMESPACE_ITEMS RULE_ITEMS
#define RULE_WITHOUT_NAMESPACE_CLUSTER RULE_CLUSTER
#define ROW(verb, audience, ...) {RULE_OF_##audience},
static const struct query_rule rules[] = {QUERIES(ROW)};

static struct read_item item_of(const struct query_rule *rule, struct query_args *args)
{
    struct read_item item = {.subject = rule->subject};

    if (rule->subject == SUBJECT_LEASE && !query_has(args, rule->argument))
        item.subject = SUBJECT_ACTIVITY;
    else if (rule->argument != nullptr)
        item.name = log_text(json_text(query_json(args), rule->argument));
    else if (rule->subject == SUBJECT_OWN_KEY)
        (void)query_key(args, "key", &item.key);
    return item;
}

bool query_rule_permits(struct reads *reads, const struct asker *asker, enum query_id id,
                        struct query_args *args)
{
    char space[ID_BYTES_MAX + 1] = NAMESPACE_KERNEL;

    (void)query_text(args, "namespace", space); /* exactly as the handlers read it */
    reads->scope = reads_scope(reads, asker, log_text(space));
    if (query_audience(id) == AUDIENCE_ACTOR)
        return true;
    const struct read_item item = item_of(&rules[id], args);
    if (read_right_allows(&reads->scope, &item))
        return true;
    reads_refuse_scope(reads, asker, &reads->scope);
    return false;
}
