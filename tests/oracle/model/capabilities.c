/* Grants, delegations, revocations and the expiry of capabilities. */
#include <sodium.h>
#include <stdio.h>

#include "tests/oracle/model/reserved.h"

constexpr unsigned DEPTH_MAX = 16;

struct model_capability *model_capability(const struct model *model, uint32_t space, struct span id)
{
    EACH (capability, model->capabilities)
        if (!capability->is_forgotten && capability->space == space && span_eq(capability->id, id))
            return capability;
    return nullptr;
}

const struct model_capability *model_login(const struct model *model, uint32_t space,
                                           const struct key *key)
{
    EACH (capability, model->capabilities)
        if (!capability->is_forgotten && capability->space == space &&
            capability->login_name.size > 0 && key_eq(&capability->subject, key))
            return capability;
    return nullptr;
}

static bool has_leases(const struct model *model, const struct model_capability *capability)
{
    return model_count_charged(model, LIMIT_leases_max, INDEX(model->capabilities, capability)) > 0;
}

/* ---- ends ---- */

void model_revoke_tree(struct model *model, uint32_t capability)
{
    struct model_capability *all = model->capabilities.at;

    for (uint32_t i = capability; i < model->capabilities.n; i++) {
        if (all[i].is_removed || !model_descends(model, i, capability))
            continue;
        all[i].state = ROW_REVOKED;
        if (all[i].parent == capability)
            all[capability].awaits = AWAITS_DESCENDANTS;
    }
    all[capability].is_removed = true;
}

static void remove_revoked(struct model *model)
{
    EACH (capability, model->capabilities) {
        capability->is_removed = capability->state != ROW_LIVE;
        capability->awaits = AWAITS_NOTHING;
    }
}

void model_expire_capabilities(struct attempt *attempt)
{
    struct model *model = attempt->model;

    /* Whether such a capability is still stored in this block matters to a promise. */
    EACH (capability, model->capabilities)
        if (capability->awaits == AWAITS_PERHAPS &&
            model_promised_grant(model, LIMIT_actors_max, INDEX(model->capabilities, capability)) !=
                MODEL_NONE &&
            attempt_choose(attempt, 2) == 0)
            capability->awaits = AWAITS_NOTHING;
    EACH (capability, model->capabilities)
        if (!capability->is_removed || capability->awaits != AWAITS_NOTHING ||
            has_leases(model, capability))
            capability->needed_height = model->height;
    remove_revoked(model);
    EACH (capability, model->capabilities) {
        if (capability->state != ROW_LIVE || capability->expires_ms == 0 ||
            capability->expires_ms > model->time_ms)
            continue;
        capability->state = ROW_EXPIRED;
        capability->is_removed = true;
        if (model->capabilities.at[capability->parent].expires_ms == capability->expires_ms)
            model->capabilities.at[capability->parent].awaits = AWAITS_PERHAPS;
    }
}

enum outcome model_check_live(const struct model_capability *capability)
{
    return capability == nullptr              ? OUTCOME_CAPABILITY_NOT_FOUND
           : capability->state == ROW_REVOKED ? OUTCOME_CAPABILITY_REVOKED
           : capability->state == ROW_EXPIRED ? OUTCOME_CAPABILITY_EXPIRED
                                              : OUTCOME_APPLIED;
}

enum outcome model_revoke(struct attempt *attempt)
{
    const struct payload_CapabilityRevoked *asked = &attempt->payload.CapabilityRevoked;
    struct model *model = attempt->model;
    struct model_capability *revoked =
        model_capability(model, attempt->space, asked->capability_id);
    const bool releases = asked->release_leases && revoked != nullptr &&
                          key_is_zero(&revoked->releaser) && has_leases(model, revoked);

    if ((revoked == nullptr || revoked->login_name.size == 0 ||
         !key_eq(&revoked->subject, &attempt->signer)) &&
        !model_may(model, signer_needs(attempt, "capability/revoke", NO_NAME)))
        return OUTCOME_NO_RIGHT;
    if (!releases)
        REQUIRE(model_check_live(revoked));
    if (!model_is_above(model, &attempt->signer, INDEX(model->capabilities, revoked)) &&
        !model_member_may_revoke(attempt, revoked))
        return OUTCOME_CAPABILITY_NOT_OWNER;
    if (revoked->depth == 0)
        return OUTCOME_NO_RIGHT;
    model_revoke_tree(model, INDEX(model->capabilities, revoked));
    if (releases) {
        revoked->releaser = attempt->signer;
        revoked->n_at_release = model->capabilities.n;
        attempt->has_released = true;
    }
    return OUTCOME_APPLIED;
}

/* ---- room ---- */

/* May a new capability take its id, or its entry? */
static bool is_spare(struct attempt *attempt, struct model_capability *capability)
{
    if (capability->is_forgotten || !capability->is_removed ||
        has_leases(attempt->model, capability))
        return false;
    if (capability->awaits == AWAITS_PERHAPS && attempt_choose(attempt, 2) == 0)
        capability->awaits = AWAITS_NOTHING;
    else if (capability->awaits == AWAITS_PERHAPS)
        capability->awaits = AWAITS_DESCENDANTS;
    return capability->awaits == AWAITS_NOTHING;
}

/* A block may forget many, and the orders of these are too many to try. So those that the product
 * has dropped come first. */
static void put_dropped_first(const struct attempt *attempt, struct model_capability **spare,
                              uint32_t n)
{
    const struct model_block *block = attempt->block;

    for (uint32_t i = 0, n_dropped = 0; i < n; i++) {
        struct model_capability *capability = spare[i];
        if (block->stores(attempt->model, capability, block->context))
            continue;
        for (uint32_t at = i; at > n_dropped; at--)
            spare[at] = spare[at - 1];
        spare[n_dropped++] = capability;
    }
}

/* One of those that have been spare for longest. */
static bool forget_one(struct attempt *attempt)
{
    static struct model_capability *spare[MODEL_ENTRIES_MAX];
    uint32_t n = 0;

    EACH (capability, attempt->model->capabilities) {
        if (!is_spare(attempt, capability))
            continue;
        uint32_t at = n++;
        for (; at > 0 && spare[at - 1]->needed_height > capability->needed_height; at--)
            spare[at] = spare[at - 1];
        spare[at] = capability;
    }
    while (n > 0 && spare[n - 1]->needed_height > spare[0]->needed_height + 1)
        n--;
    put_dropped_first(attempt, spare, n);
    if (n > 0)
        spare[attempt_choose(attempt, n)]->is_forgotten = true;
    return n > 0;
}

static struct model_demand demand_for(struct attempt *attempt, const struct key *subject)
{
    const struct model *model = attempt->model;
    const uint64_t actors_max = model->parameters.limits[LIMIT_actors_max];
    const uint64_t n_actors = model_actor(model, subject) == nullptr
                                  ? model_count_free(model, LIMIT_actors_max)
                                  : actors_max - smaller(actors_max, model_count_live(model));
    uint64_t n_entries = model_count_free(model, LIMIT_capabilities_max);

    EACH (capability, model->capabilities)
        n_entries += n_entries < n_actors && is_spare(attempt, capability);
    return (struct model_demand){LIMIT_actors_max, 1, smaller(n_entries, n_actors)};
}

enum outcome model_add_capability(struct attempt *attempt, struct model_capability capability)
{
    struct model *model = attempt->model;
    struct model_capability *namesake = model_capability(model, capability.space, capability.id);
    const uint64_t actors_max = model->parameters.limits[LIMIT_actors_max];

    if (capability.depth > 0 &&
        (model_count_live(model) >= actors_max ||
         !model_key_has_room(model, &capability.subject, capability.parent)))
        return OUTCOME_STATE_FULL;
    if (model_actor(model, &capability.subject) == nullptr &&
        model_count_actors(model) >= actors_max &&
        (capability.depth == 0 || !model_is_promised(model, LIMIT_actors_max, capability.parent)))
        return OUTCOME_STATE_FULL;
    if (namesake != nullptr)
        namesake->is_forgotten = true;
    if (model_count_free(model, LIMIT_capabilities_max) == 0 && !forget_one(attempt)) {
        remove_revoked(model);
        if (!forget_one(attempt))
            return OUTCOME_STATE_FULL;
    }
    capability.needed_height = model->height;
    *APPEND(model->capabilities) = capability;
    model_add_actor(model, &capability.subject);
    return OUTCOME_APPLIED;
}

/* ---- grants ---- */

struct grant {
    struct model_capability child; /* without what it inherits */
    struct model_demand demand;
};

static struct grant read_grant(struct attempt *attempt,
                               const struct payload_CapabilityGranted *asked)
{
    struct model_capability child = {.space = attempt->space,
                                     .id = asked->capability_id,
                                     .prefix = asked->resource_prefix,
                                     .rights = model_rights_text(&asked->rights),
                                     .subject = model_named_key(attempt, &asked->subject),
                                     .granter = attempt->signer,
                                     .expires_ms = asked->expires_at_ms,
                                     .leases_max = asked->leases_max,
                                     .actors_max = asked->actors_max};

    if (asked->ttl_ms > 0)
        child.expires_ms = smaller(attempt->model->time_ms + asked->ttl_ms,
                                   child.expires_ms > 0 ? child.expires_ms : UINT64_MAX);
    return (struct grant){child, demand_for(attempt, &child.subject)};
}

static bool is_subset(const struct model *model, uint32_t capability, const void *context)
{
    const struct model_capability *child = &((const struct grant *)context)->child;
    const struct model_capability *parent = &model->capabilities.at[capability];

    return model_may_pass_on(model, parent->rights, child->rights) &&
           (child->prefix.size == 0 || span_begins(child->prefix, parent->prefix)) &&
           (parent->expires_ms == 0 || child->expires_ms <= parent->expires_ms);
}

static bool is_subset_with_room(const struct model *model, uint32_t capability, const void *context)
{
    return is_subset(model, capability, context) &&
           model_fits_shares(model, capability, &((const struct grant *)context)->demand);
}

static struct span identity_of(const struct attempt *attempt)
{
    return attempt->type == EVENT_KeyEnrolled ? attempt->payload.KeyEnrolled.login : NO_NAME;
}

#define FIRST_PART_BYTES (strlen("@login=") + 32)

static enum outcome check_further_part(const struct model *model, struct model_capability *child)
{
    const struct model_capability *first =
        model_capability(model, child->space, span_of(child->id.data, FIRST_PART_BYTES));

    REQUIRE(model_check_live(first));
    if (!key_eq(&first->subject, &child->subject) || !key_eq(&first->granter, &child->granter) ||
        !span_eq(first->identity, child->identity))
        return OUTCOME_KEY_IN_USE;
    child->login_name = first->login_name;
    return OUTCOME_APPLIED;
}

static enum outcome check_login(const struct attempt *attempt, struct model_capability *child)
{
    const struct model *model = attempt->model;
    const struct model_capability *parent = &model->capabilities.at[child->parent];
    const struct span identity = identity_of(attempt);
    char name[1024];

    if (parent->login_name.size > 0)
        return OUTCOME_CAPABILITY_TOO_DEEP;
    if (identity.size == 0)
        return model->rules >= 5 && span_begins(child->id, span_of_text("@login="))
                   ? OUTCOME_CAPABILITY_ID_RESERVED
                   : OUTCOME_APPLIED;
    if (model_capability(model, child->space, child->id) != nullptr)
        return OUTCOME_KEY_IN_USE;
    EACH (given, model->names)
        if (given->space == child->space &&
            (key_eq(&given->key, &child->subject) || key_eq(&given->key_now, &child->subject)))
            return OUTCOME_KEY_IN_USE;
    child->identity = model_copy(identity);
    child->made_ms = model->time_ms;
    if (child->id.size > FIRST_PART_BYTES)
        return check_further_part(model, child);
    if (model_login(model, child->space, &child->subject) != nullptr)
        return OUTCOME_KEY_IN_USE;
    const struct span member = model_member_of(model, child->parent);
    (void)snprintf(name, sizeof(name), "%.*s (via %.*s%s%.*s)", SPAN_ARGS(identity),
                   SPAN_ARGS(parent->id), member.size > 0 ? " of " : "", SPAN_ARGS(member));
    child->login_name = model_copy(span_of_text(name));
    return OUTCOME_APPLIED;
}

static enum outcome grant_from(struct attempt *attempt, uint32_t from, const struct grant *grant)
{
    struct model *model = attempt->model;
    struct model_capability child = grant->child;
    struct model_capability *namesake = model_capability(model, child.space, child.id);

    if (from == MODEL_NONE || !is_subset(model, from, grant))
        return OUTCOME_CAPABILITY_NOT_SUBSET;
    const struct model_capability *parent = &model->capabilities.at[from];
    child.parent = from;
    child.depth = parent->depth + 1;
    child.prefix = child.prefix.size > 0 ? child.prefix : parent->prefix;
    child.expires_ms = child.expires_ms > 0 ? child.expires_ms : parent->expires_ms;
    child.lease_ttl_max_ms = parent->lease_ttl_max_ms;
    if (child.depth > DEPTH_MAX)
        return OUTCOME_CAPABILITY_TOO_DEEP;
    if (child.expires_ms > 0 && child.expires_ms <= model->time_ms)
        return OUTCOME_CAPABILITY_EXPIRED;
    REQUIRE(check_login(attempt, &child));
    REQUIRE(model_check_members(attempt, &child));
    if (namesake != nullptr && !is_spare(attempt, namesake))
        return OUTCOME_CAPABILITY_EXISTS;
    if (model_is_rotated(model, &child.subject))
        return OUTCOME_KEY_ROTATED_AWAY;
    const enum outcome outcome = model_fits_shares(model, from, &grant->demand)
                                     ? model_add_capability(attempt, child)
                                     : OUTCOME_ACTOR_SHARE_FULL;
    if (outcome != OUTCOME_APPLIED && model_key_has_room(model, &child.subject, from))
        model_expect_grant_beyond_quota(attempt, from);
    REQUIRE(outcome);
    model_offer_seats(attempt, model->capabilities.n - 1);
    return OUTCOME_APPLIED;
}

enum outcome model_grant(struct attempt *attempt)
{
    const struct grant grant = read_grant(attempt, &attempt->payload.CapabilityGranted);
    const struct model_need need = signer_needs(attempt, "capability/grant", NO_NAME);
    uint32_t from = model_charge(attempt->model, need, is_subset_with_room, &grant);

    if (from == MODEL_NONE)
        from = model_charge(attempt->model, need, is_subset, &grant);
    return grant_from(attempt, from, &grant);
}

static enum outcome delegate(struct attempt *attempt, struct span parent,
                             const struct payload_CapabilityGranted *fields)
{
    const struct model_capability *from = model_capability(attempt->model, attempt->space, parent);

    REQUIRE(model_check_live(from));
    if (!key_eq(&from->subject, &attempt->signer))
        return OUTCOME_CAPABILITY_NOT_OWNER;
    if (!model_rights_cover(from->rights, span_of_text("capability/delegate")))
        return OUTCOME_NO_RIGHT;
    struct grant grant = read_grant(attempt, fields);
    if (identity_of(attempt).size > 0 && from->expires_ms > 0)
        grant.child.expires_ms = smaller(grant.child.expires_ms, from->expires_ms);
    return grant_from(attempt, INDEX(attempt->model->capabilities, from), &grant);
}

enum outcome model_delegate(struct attempt *attempt)
{
    const struct payload_CapabilityDelegated *asked = &attempt->payload.CapabilityDelegated;
    const struct payload_CapabilityGranted fields = {
        asked->capability_id,   asked->subject,    asked->rights,     asked->expires_at_ms,
        asked->resource_prefix, asked->leases_max, asked->actors_max, asked->ttl_ms};

    return delegate(attempt, asked->from, &fields);
}

static bool is_valid_login(const struct payload_KeyEnrolled *asked, uint64_t rules)
{
    char id[ID_BYTES_MAX] = "@login=";

    (void)sodium_bin2hex(id + strlen(id), 33, asked->subject.b, 16);
    const char last = (char)asked->capability_id.data[asked->capability_id.size - 1];
    if (rules >= 6 && asked->capability_id.size > FIRST_PART_BYTES && last >= '1' && last <= '7')
        (void)snprintf(id + FIRST_PART_BYTES, 3, ".%c", last);
    return span_eq(asked->capability_id, span_of_text(id)) && asked->from.size > 0 &&
           asked->ttl_ms > 0 && model_is_valid_key_name(asked->login);
}

/* Its payload begins like that of a CapabilityGranted. */
enum outcome model_enrol(struct attempt *attempt)
{
    const struct span from = attempt->payload.KeyEnrolled.from;
    const char *right = from.size > 0 ? "capability/delegate" : "capability/grant";

    if (model_rights_text(&attempt->payload.KeyEnrolled.rights).size == 0)
        return OUTCOME_BAD_PAYLOAD;
    if (!model_may(attempt->model, signer_needs(attempt, right, NO_NAME)))
        return OUTCOME_NO_RIGHT;
    if (identity_of(attempt).size > 0 &&
        !is_valid_login(&attempt->payload.KeyEnrolled, attempt->model->rules))
        return OUTCOME_BAD_PAYLOAD;
    return from.size > 0 ? delegate(attempt, from, &attempt->payload.CapabilityGranted)
                         : model_grant(attempt);
}
