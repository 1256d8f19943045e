/* Amendments of capabilities (docs/execution.md#amendments). */
#include "tests/oracle/model/attempt.h"

static bool resets(const struct payload_CapabilityAmended *asked, const char *term)
{
    for (uint32_t i = 0; i < asked->reset.n; i++)
        if (span_eq(asked->reset.items[i], span_of_text(term)))
            return true;
    return false;
}

static bool is_valid_reset(const struct payload_CapabilityAmended *asked)
{
    for (uint32_t i = 0; i < asked->reset.n; i++) {
        const struct span term = asked->reset.items[i];
        if (!(span_is_text(term, "resource_prefix") && asked->resource_prefix.size == 0) &&
            !(span_is_text(term, "expires_at_ms") && asked->expires_at_ms + asked->ttl_ms == 0) &&
            !(span_is_text(term, "lease_ttl_max_ms") && asked->lease_ttl_max_ms == 0) &&
            !(span_is_text(term, "leases_max") && asked->leases_max == 0) &&
            !(span_is_text(term, "actors_max") && asked->actors_max == 0))
            return false;
    }
    return true;
}

static uint64_t end_of(uint64_t expires_ms)
{
    return expires_ms > 0 ? expires_ms : UINT64_MAX;
}

static struct model_capability amend(const struct attempt *attempt, struct model_capability terms)
{
    const struct payload_CapabilityAmended *asked = &attempt->payload.CapabilityAmended;
    const struct model_capability *parent = &attempt->model->capabilities.at[terms.parent];

    if (asked->rights.n > 0)
        terms.rights = model_rights_text(&asked->rights);
    if (asked->resource_prefix.size > 0 || resets(asked, "resource_prefix"))
        terms.prefix = asked->resource_prefix.size > 0 ? asked->resource_prefix : parent->prefix;
    if (resets(asked, "expires_at_ms"))
        terms.expires_ms = parent->expires_ms;
    if (asked->expires_at_ms > 0)
        terms.expires_ms = asked->expires_at_ms;
    if (asked->ttl_ms > 0)
        terms.expires_ms =
            smaller(attempt->model->time_ms + asked->ttl_ms, end_of(asked->expires_at_ms));
    if (asked->leases_max > 0 || resets(asked, "leases_max"))
        terms.leases_max = asked->leases_max;
    if (asked->actors_max > 0 || resets(asked, "actors_max"))
        terms.actors_max = asked->actors_max;
    if (resets(asked, "lease_ttl_max_ms"))
        terms.lease_ttl_max_ms = parent->lease_ttl_max_ms;
    if (asked->lease_ttl_max_ms > 0)
        terms.lease_ttl_max_ms = asked->lease_ttl_max_ms;
    return terms;
}

static bool lies_within(const struct model *model, const struct model_capability *part,
                        const struct model_capability *whole)
{
    return model_may_pass_on(model, whole->rights, part->rights) &&
           span_begins(part->prefix, whole->prefix) &&
           model_longest_ttl_ms(part->lease_ttl_max_ms) <=
               model_longest_ttl_ms(whole->lease_ttl_max_ms) &&
           end_of(part->expires_ms) <= end_of(whole->expires_ms);
}

static enum outcome check_signer(const struct attempt *attempt,
                                 const struct model_capability *amended)
{
    const struct model_capability *all = attempt->model->capabilities.at;
    enum outcome outcome = OUTCOME_CAPABILITY_NOT_OWNER;

    if (model_is_t0(&attempt->signer) && amended->depth != 1)
        return outcome;
    for (uint32_t at = amended->parent; at != MODEL_NONE; at = all[at].parent) {
        if (!key_eq(&all[at].subject, &attempt->signer))
            continue;
        if (model_rights_cover(all[at].rights, span_of_text("capability/grant")) ||
            model_rights_cover(all[at].rights, span_of_text("capability/delegate")))
            return OUTCOME_APPLIED;
        outcome = OUTCOME_NO_RIGHT;
    }
    return outcome;
}

static bool is_live_below(const struct model *model, uint32_t capability, uint32_t ancestor)
{
    return capability != ancestor && model->capabilities.at[capability].state == ROW_LIVE &&
           model_descends(model, capability, ancestor);
}

static void narrow(struct model *model, uint32_t index)
{
    struct model_capability *child = &model->capabilities.at[index];
    const struct model_capability *parent = &model->capabilities.at[child->parent];
    const struct span rights = model_may_pass_on(model, parent->rights, child->rights)
                                   ? child->rights
                                   : model_common_rights(child->rights, parent->rights);

    if (rights.size == 0 || (!span_begins(child->prefix, parent->prefix) &&
                             !span_begins(parent->prefix, child->prefix))) {
        model_revoke_tree(model, index);
        return;
    }
    child->rights = rights;
    child->prefix = child->prefix.size > parent->prefix.size ? child->prefix : parent->prefix;
    if (end_of(child->expires_ms) > end_of(parent->expires_ms))
        child->expires_ms = parent->expires_ms;
    if (model_longest_ttl_ms(child->lease_ttl_max_ms) >
        model_longest_ttl_ms(parent->lease_ttl_max_ms))
        child->lease_ttl_max_ms = parent->lease_ttl_max_ms;
}

enum outcome model_amend(struct attempt *attempt)
{
    const struct payload_CapabilityAmended *asked = &attempt->payload.CapabilityAmended;
    struct model *model = attempt->model;
    struct model_capability *found = model_capability(model, attempt->space, asked->capability_id);
    uint64_t n_descendants = 0;

    if (asked->rights.n > 0 && model_rights_text(&asked->rights).size == 0)
        return OUTCOME_BAD_PAYLOAD;
    if (!model_may(model, signer_needs(attempt, "capability/revoke", NO_NAME)))
        return OUTCOME_NO_RIGHT;
    REQUIRE(model_check_live(found));
    REQUIRE(check_signer(attempt, found));
    if (found->login_name.size > 0)
        return OUTCOME_CAPABILITY_IS_LOGIN;
    if (!is_valid_reset(asked))
        return OUTCOME_BAD_PAYLOAD;
    const struct model_capability amended = amend(attempt, *found);
    if (!lies_within(model, &amended, &model->capabilities.at[found->parent]))
        return OUTCOME_CAPABILITY_NOT_SUBSET;
    if (end_of(amended.expires_ms) <= model->time_ms)
        return OUTCOME_CAPABILITY_EXPIRED;
    const uint32_t index = INDEX(model->capabilities, found);
    for (uint32_t i = 0; i < model->capabilities.n; i++)
        n_descendants += is_live_below(model, i, index);
    const bool is_unpaid =
        !lies_within(model, found, &amended) && n_descendants > asked->descendants_max;
    if (is_unpaid && !model_is_t0(&attempt->signer))
        return OUTCOME_CAPABILITY_TOO_MANY;
    *found = amended;
    /* Parents have lower indexes than their children. */
    for (uint32_t i = 0; i < model->capabilities.n; i++)
        if (is_live_below(model, i, index))
            (is_unpaid ? model_revoke_tree : narrow)(model, i);
    return OUTCOME_APPLIED;
}

enum outcome model_extend_login(struct attempt *attempt)
{
    const struct payload_LoginExtended *asked = &attempt->payload.LoginExtended;
    struct model *model = attempt->model;
    struct model_capability *login = model_capability(model, attempt->space, asked->capability_id);

    REQUIRE(model_check_live(login));
    if (!span_eq(login->identity, asked->login) ||
        !key_eq(&model->capabilities.at[login->parent].subject, &attempt->signer))
        return OUTCOME_CAPABILITY_NOT_OWNER;
    const struct model_capability *parent = &model->capabilities.at[login->parent];
    if (!model_rights_cover(parent->rights, span_of_text("capability/delegate")))
        return OUTCOME_NO_RIGHT;
    const uint64_t end_ms =
        smaller(smaller(model->time_ms + asked->ttl_ms, login->made_ms + asked->life_max_ms),
                end_of(parent->expires_ms));
    if (end_ms > login->expires_ms)
        login->expires_ms = end_ms;
    return OUTCOME_APPLIED;
}

static bool is_named_as_session(struct span name)
{
    const char *mark = strrchr((const char *)model_copy(name).data, '#');

    return mark != nullptr && strlen(mark + 1) == 16 && strspn(mark + 1, "0123456789abcdef") == 16;
}

bool model_keeps_session(const struct model *model, struct model_need need)
{
    const struct model_lease *session = model_lease(model, need.space, need.name);
    uint32_t n_leases = 0;

    if (session == nullptr || !hash_is_zero(&session->session) || !is_named_as_session(need.name))
        return false;
    const struct model_capability *payer = &model->capabilities.at[session->payer];
    EACH (lease, model->leases) {
        if (!hash_eq(&lease->session, &session->id))
            continue;
        if (lease->space != need.space || !span_begins(lease->resource, payer->prefix))
            return false;
        n_leases++;
    }
    need.name = NO_NAME;
    return n_leases <= 128 && model_allows(payer, need);
}
