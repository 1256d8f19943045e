#include "services/consensus/authority/governance/recovered.h"

#include "common/pure/base/must.h"
#include "common/pure/governance/rules.h"
#include "services/consensus/authority/governance/parameter.h"
#include "services/consensus/authority/state/token.h"
#include "services/consensus/authority/governance/validator.h"
#include "services/consensus/authority/state/validator_set.h"

static void remember(struct authority *authority)
{
    struct recovered *recovered = authority->recovered;

    MUST(authority->changes.size == 0); /* between two blocks */
    recovered->is_open = true;
    recovered->root = authority->root;
    recovered->parameters = authority->parameters;
    recovered->validators = *authority->validators;
}

static void go_back(struct authority *authority)
{
    const struct recovered *recovered = authority->recovered;
    uint64_t version = authority->validators->version;

    authority->root = recovered->root;
    authority->changes.size = 0;
    authority->parameters = recovered->parameters;
    *authority->validators = recovered->validators;
    authority->validators->version = version; /* readers compare it, so it never repeats */
}

void recovered_take_up(struct authority *authority, const struct members *next)
{
    struct recovered *recovered = authority->recovered;

    if (!recovered->is_open)
        remember(authority);
    /* The recoveries of 0.1.0 and 0.1.1 name no rules, and replay as they were executed. */
    if (next->rules < RULES_RECOVERY) {
        validators_keep_named(authority, next);
        return;
    }
    go_back(authority);
    validators_install_named(authority, &recovered->validators, next);
    parameter_set_rules(authority, next->rules);
    recovered->raises_tokens = true;
}

void recovered_begin_block(struct authority *authority, const struct derived *derived)
{
    struct recovered *recovered = authority->recovered;

    if (!recovered->is_open)
        return;
    if (recovered->raises_tokens)
        token_raise_offset(authority, derived);
    recovered->is_open = recovered->raises_tokens = false;
}
