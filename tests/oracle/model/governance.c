/* What T0 approves: parameters, namespaces and new roots. */
#include <stdlib.h>

#include "common/pure/event/approval.h"
#include "tests/oracle/model/attempt.h"

#define APPROVAL_SIZE (sizeof(struct key) + sizeof(struct sig))

static bool is_alone(const struct attempt *attempt)
{
    return attempt->block->n_bundles == 1 && attempt->bundle->events.n == 1 &&
           !hash_is_zero(&attempt->block->header->next_set);
}

static bool t0_approves(const struct model *model, struct span approvals)
{
    const struct span keys = model->parameters.t0_keys;
    uint64_t n = 0;

    for (size_t at = 0; at < approvals.size; at += APPROVAL_SIZE)
        for (size_t key = 0; key < keys.size; key += sizeof(struct key))
            n += memcmp(approvals.data + at, keys.data + key, sizeof(struct key)) == 0;
    return n >= model->parameters.t0_threshold;
}

enum outcome model_check_approval(struct attempt *attempt, unsigned int approvers)
{
    const struct model *model = attempt->model;
    const uint64_t expires_ms = approval_expires_at(attempt->type, &attempt->payload);
    const struct hash id =
        approval_content(&attempt->bundle->body.chain, attempt->type, &attempt->payload);

    if (expires_ms <= model->time_ms)
        return OUTCOME_APPROVAL_EXPIRED;
    if (expires_ms > model->time_ms + 30 * DAY_MS)
        return OUTCOME_APPROVAL_TOO_LONG;
    if (model_is_void(model, &id))
        return OUTCOME_PROPOSAL_VOID;
    if ((approvers & BY_VALIDATORS) && attempt->told != OUTCOME_NOT_APPROVED &&
        attempt->told != OUTCOME_ROOT_SET_REPLACED)
        return OUTCOME_APPLIED;
    if (!(approvers & BY_T0))
        return OUTCOME_NOT_APPROVED;
    if (model_is_bound_to_former_t0(model, expires_ms))
        return OUTCOME_ROOT_SET_REPLACED;
    return t0_approves(model, *approvals_of(attempt->type, &attempt->payload))
               ? OUTCOME_APPLIED
               : OUTCOME_NOT_APPROVED;
}

/* The model does not know the validators, so it takes the product's word that the content of such a
 * change is wrong. */
enum outcome model_follow_validators(struct attempt *attempt)
{
    const bool is_for_t0 =
        attempt->type == EVENT_RootSetChanged || attempt->type == EVENT_ValidatorAdded;
    struct model *model = attempt->model;

    if (!approval_is_needed(attempt->type) ||
        (attempt->told != OUTCOME_APPLIED && attempt->told != OUTCOME_PROPOSAL_VOID))
        return attempt->told;
    REQUIRE(model_check_approval(attempt, is_for_t0 ? BY_T0 : BY_T0 | BY_VALIDATORS));
    if (attempt->type != EVENT_RootSetChanged)
        return OUTCOME_APPLIED;
    if (model->rules >= 6)
        *APPEND(model->former_t0) =
            (struct model_taken_back){model_t0_digest(model), model->time_ms};
    model->parameters.t0_keys = attempt->payload.RootSetChanged.keys;
    model->parameters.t0_threshold = attempt->payload.RootSetChanged.threshold;
    return OUTCOME_APPLIED;
}

static enum outcome assign_room(struct model *next, uint64_t mib)
{
    uint64_t *limits = next->parameters.limits;
    const uint64_t n_objects = smaller(16384 * mib, 2097152);

    if (next->rules < 5 || mib < 1 || mib > 2048)
        return OUTCOME_BAD_PAYLOAD;
    limits[LIMIT_leases_max] = larger(limits[LIMIT_leases_max], 256 * mib);
    limits[LIMIT_objects_max] = larger(limits[LIMIT_objects_max], n_objects);
    limits[LIMIT_object_cells_max] =
        larger(limits[LIMIT_object_cells_max], 16384 * mib + n_objects);
    return OUTCOME_APPLIED;
}

static enum outcome assign_number(struct model *next, const char *name, const char *text)
{
    char *end;
    const uint64_t value = strtoull(text, &end, 10);

    if (strcmp(name, "room") == 0 && strcmp(end, "MiB") == 0)
        return assign_room(next, value);
    if (end == text || *end != 0)
        return OUTCOME_BAD_PAYLOAD;
    for (enum limit limit = 0; limit < LIMITS && next->rules >= 3; limit++) {
        if (strcmp(name, limit_info(limit)->name) != 0 || value > limit_info(limit)->highest ||
            (next->rules < 5 && value > 16777216))
            continue;
        if (value < next->parameters.limits[limit])
            return OUTCOME_LIMIT_LOWERED;
        next->parameters.limits[limit] = value;
        return OUTCOME_APPLIED;
    }
    if (strcmp(name, "reads_open") == 0 && value <= (next->rules < 7 ? 1 : 0))
        next->parameters.reads_open = value;
    else if (strcmp(name, "rules_version") == 0 && value >= next->rules)
        next->parameters.rules_version = value;
    else if (strcmp(name, "revisions") == 0 && next->rules >= 5 && value > 0 &&
             value < REVISIONS_END)
        next->chosen_revisions = value;
    else
        return OUTCOME_BAD_PAYLOAD;
    return OUTCOME_APPLIED;
}

enum outcome model_change_parameter(struct attempt *attempt)
{
    const struct payload_ParameterChanged *asked = &attempt->payload.ParameterChanged;
    struct model next = *attempt->model;
    char text[256] = "", *value = text;

    (void)span_to_text(asked->assignment, text, sizeof(text));
    const bool rewinds = strcmp(text, "clock=resume") == 0 && next.rules >= 3;
    next.raises_revisions = strcmp(text, "revisions=raise") == 0 && next.rules >= 4;
    const char *name = strsep(&value, "=");
    if (!is_alone(attempt))
        return OUTCOME_NOT_ALONE;
    if (value == nullptr)
        return OUTCOME_BAD_PAYLOAD;
    const bool is_wall = strcmp(value, "wall") == 0;
    const uint32_t clock = strncmp(name, "clock.", 6) == 0 && (is_wall || strcmp(value, "hlc") == 0)
                               ? model_space(&next, span_of_text(name + 6))
                               : MODEL_NONE;
    const bool is_by_prefix = strcmp(value, "prefix") == 0;
    const uint32_t reads =
        strncmp(name, "reads.", 6) == 0 &&
                (is_by_prefix || (strcmp(value, "all") == 0 && next.rules < 7)) && next.rules >= 6
            ? model_space(&next, span_of_text(name + 6))
            : MODEL_NONE;
    if (!rewinds && !next.raises_revisions && clock == MODEL_NONE && reads == MODEL_NONE)
        REQUIRE(assign_number(&next, name, value));
    if (asked->number != ++next.n_parameter_changes)
        return OUTCOME_PARAMETERS_CHANGED;
    REQUIRE(model_check_approval(attempt, strcmp(name, "rules_version") == 0 ? BY_VALIDATORS
                                          : rewinds                          ? BY_T0 | BY_VALIDATORS
                                                                             : BY_T0));
    if (clock != MODEL_NONE)
        next.spaces.at[clock].has_wall_clock = is_wall;
    if (reads != MODEL_NONE)
        next.spaces.at[reads].reads_by_prefix = is_by_prefix;
    next.raises_revisions &= next.token_offset < next.time_ms * 1000;
    *attempt->model = next;
    return OUTCOME_APPLIED;
}

enum outcome model_create_namespace(struct attempt *attempt)
{
    const struct payload_NamespaceCreated *asked = &attempt->payload.NamespaceCreated;
    struct model *model = attempt->model;
    const struct model_capability root = {.space = model->spaces.n,
                                          .parent = MODEL_NONE,
                                          .id = span_of_text("root"),
                                          .rights = span_of_text("*/*"),
                                          .subject = asked->owner,
                                          .granter = asked->owner};

    if (!is_alone(attempt))
        return OUTCOME_NOT_ALONE;
    if (!span_eq(asked->name, attempt->bundle->body.space))
        return OUTCOME_BAD_PAYLOAD;
    if (model_space(model, asked->name) != MODEL_NONE)
        return OUTCOME_NAMESPACE_EXISTS;
    if (model_is_rotated(model, &asked->owner))
        return OUTCOME_KEY_ROTATED_AWAY;
    REQUIRE(model_check_approval(attempt, BY_T0));
    REQUIRE(model_add_capability(attempt, root));

    /* The event's record moves from `kernel` to the new namespace. */
    struct model_record *record = &model->records.at[model->records.n - 1];
    model->spaces.at[record->space].n_records--;
    record->space = root.space;
    record->seq = 0;
    *APPEND(model->spaces) = (struct model_space){.name = asked->name, .n_records = 1};
    return OUTCOME_APPLIED;
}

enum outcome model_replace_root(struct attempt *attempt)
{
    const struct payload_NamespaceRootReplaced *asked = &attempt->payload.NamespaceRootReplaced;
    struct model *model = attempt->model;
    struct model_space *space = &model->spaces.at[attempt->space];
    struct model_capability *root = model_capability(model, attempt->space, asked->capability_id);

    if (!is_alone(attempt))
        return OUTCOME_NOT_ALONE;
    if (!span_eq(asked->name, space->name))
        return OUTCOME_BAD_PAYLOAD;
    if (root == nullptr || root->depth > 0)
        return OUTCOME_CAPABILITY_NOT_FOUND;
    if (asked->number != space->n_root_changes + 1)
        return OUTCOME_ROOT_CHANGED;
    if (model_is_rotated(model, &asked->owner))
        return OUTCOME_KEY_ROTATED_AWAY;
    REQUIRE(model_check_approval(attempt, BY_T0));

    space->n_root_changes++;
    space->has_replaced_root = true;
    root->subject = root->granter = asked->owner;
    model_add_actor(model, &asked->owner);
    EACH (child, model->capabilities)
        if (!asked->keep_delegations && child->parent == INDEX(model->capabilities, root))
            model_revoke_tree(model, INDEX(model->capabilities, child));
    EACH (lease, model->leases)
        if (asked->release_leases &&
            model_descends(model, lease->payer, INDEX(model->capabilities, root)))
            lease->is_released_by_t0 = true;
    return OUTCOME_APPLIED;
}

enum outcome model_approve_acts(struct attempt *attempt)
{
    const struct payload_RootActsApproved *asked = &attempt->payload.RootActsApproved;
    const struct model *model = attempt->model;
    struct model_space *space = &model->spaces.at[attempt->space];
    const struct hash acts =
        bundle_events_hash(attempt->bundle->events.items + 1, attempt->bundle->events.n - 1);

    if (attempt->position > 0 || !span_eq(asked->name, space->name))
        return OUTCOME_BAD_PAYLOAD;
    if (!model_is_joint(model, attempt->space))
        return OUTCOME_NOT_JOINT;
    if (asked->number != space->n_root_changes + 1)
        return OUTCOME_ROOT_CHANGED;
    REQUIRE(model_check_approval(attempt, BY_T0));
    if (!hash_eq(&acts, &asked->acts))
        return OUTCOME_ACTS_ALTERED;
    space->awaits_members = model->rules >= 6;
    space->n_root_changes++;
    memset(&attempt->signer, 0xff, sizeof(attempt->signer));
    model_name_t0(attempt);
    return OUTCOME_APPLIED;
}
