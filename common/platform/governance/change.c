#include "common/platform/governance/change.h"

#include <stddef.h>
#include <stdio.h>

#include "common/platform/governance/board.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/event/joint.h"

static const void *field_at(const struct proposal *proposal, size_t offset)
{
    return (const char *)&proposal->payload + offset;
}

/* ---- validators ---- */

static void describe_card(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    struct card card;
    char key[2 * sizeof(card.key) + 1];

    if (proposal_card(proposal, &card) != APM_OK) {
        (void)snprintf(out, CHANGE_TEXT_BYTES, "a card that is malformed: do not approve it");
        return;
    }
    hex_encode(card.key.b, sizeof(card.key.b), key);
    (void)snprintf(out, CHANGE_TEXT_BYTES, "%s %s at %s, key %s%s", change_kind_of(proposal)->verb,
                   card.id, card.address, key,
                   card_verify(&card) ? "" : ", WHICH DID NOT SIGN THE CARD: do not approve");
}

static void describe_removal(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    const struct span id = proposal->payload.ValidatorRemoved.id;

    (void)snprintf(out, CHANGE_TEXT_BYTES, "remove validator %.*s", (int)id.size, id.data);
}

static bool is_addition_over(const struct board *board, const struct proposal *proposal)
{
    struct card card;

    return proposal_card(proposal, &card) != APM_OK || board_has_validator(board, &card.instance);
}

static bool is_replacement_over(const struct board *board, const struct proposal *proposal)
{
    return !board_has_validator(board, field_at(proposal, change_kind_of(proposal)->replaces_at));
}

/* A removal is the only change that also applies to a candidate. */
static bool is_removal_over(const struct board *board, const struct proposal *proposal)
{
    return is_replacement_over(board, proposal) &&
           !board_has_candidate(board, &proposal->payload.ValidatorRemoved.replaces);
}

/* ---- T0 keys and parameters ---- */

static void describe_t0(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    (void)snprintf(out, CHANGE_TEXT_BYTES,
                   "replace all T0 keys by %u others, of which %u must agree", proposal->next.n,
                   proposal->next.threshold);
}

static bool is_t0_over(const struct board *board, const struct proposal *proposal)
{
    const struct hash in_force = t0_digest(&board->electors.t0);

    return !hash_eq(&in_force, &proposal->payload.RootSetChanged.replaces);
}

static void describe_parameter(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    const struct span assignment = proposal->payload.ParameterChanged.assignment;

    if (proposal_is_rewind(proposal))
        (void)snprintf(out, CHANGE_TEXT_BYTES,
                       "bring block time back to the validators' clocks, which have to be right");
    else
        (void)snprintf(out, CHANGE_TEXT_BYTES, "set the parameter %.*s on all nodes",
                       (int)assignment.size, assignment.data);
}

static bool is_parameter_over(const struct board *board, const struct proposal *proposal)
{
    return proposal->payload.ParameterChanged.number <= board->n_parameter_changes;
}

/* ---- namespaces ---- */

void change_owner_text(const struct key *owner, char out[2 * sizeof(struct key) + 1])
{
    if (key_eq(owner, &joint_root_key))
        memcpy(out, JOINT_ROOT_TEXT, sizeof(JOINT_ROOT_TEXT));
    else
        hex_encode(owner->b, sizeof(owner->b), out);
}

static void describe_namespace(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    const struct payload_NamespaceCreated *asked = &proposal->payload.NamespaceCreated;
    char owner[2 * sizeof(asked->owner) + 1];

    change_owner_text(&asked->owner, owner);
    (void)snprintf(out, CHANGE_TEXT_BYTES, "create namespace %.*s, in which %s may do all",
                   (int)asked->name.size, asked->name.data, owner);
}

static bool is_namespace_over(const struct board *board, const struct proposal *proposal)
{
    return board_has_space(board, proposal->payload.NamespaceCreated.name);
}

static void describe_root(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    const struct payload_NamespaceRootReplaced *asked = &proposal->payload.NamespaceRootReplaced;
    char owner[2 * sizeof(asked->owner) + 1];

    change_owner_text(&asked->owner, owner);
    (void)snprintf(out, CHANGE_TEXT_BYTES,
                   "give the root \"%.*s\" of namespace %.*s to %s; %s all capabilities below it; "
                   "%s",
                   (int)asked->capability_id.size, asked->capability_id.data, (int)asked->name.size,
                   asked->name.data, owner, asked->keep_delegations != 0 ? "KEEP" : "REVOKE",
                   asked->release_leases != 0 ? "END all its leases at once"
                                              : "its leases continue until they expire");
}

static bool is_root_over(const struct board *board, const struct proposal *proposal)
{
    const struct payload_NamespaceRootReplaced *asked = &proposal->payload.NamespaceRootReplaced;

    return asked->number <= board_root_changes(board, asked->name);
}

static void describe_acts(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    const struct payload_RootActsApproved *asked = &proposal->payload.RootActsApproved;
    const int size =
        snprintf(out, CHANGE_TEXT_BYTES, "make change %llu of the joint namespace %.*s",
                 (unsigned long long)asked->number, (int)asked->name.size, asked->name.data);

    /* The record of a past change comes without its acts. */
    if (proposal->acts.n > 0)
        (void)snprintf(out + size, CHANGE_TEXT_BYTES - (size_t)size, ", with %u act%s",
                       proposal->acts.n, proposal->acts.n == 1 ? "" : "s");
}

static bool are_acts_over(const struct board *board, const struct proposal *proposal)
{
    const struct payload_RootActsApproved *asked = &proposal->payload.RootActsApproved;

    return asked->number <= board_root_changes(board, asked->name);
}

/* ---- voids ---- */

static void describe_void(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    (void)snprintf(out, CHANGE_TEXT_BYTES, "void the proposal %s",
                   hash_to_text(&proposal->payload.ProposalVoided.proposal).text);
}

static bool is_void_over(const struct board *board, const struct proposal *proposal)
{
    return void_list_has(board->voids, &proposal->payload.ProposalVoided.proposal);
}

/* ---- the table ---- */

#define AT(field) offsetof(union event_payload, field)

static const struct change_kind kinds[] = {
    [EVENT_ValidatorAdded] = {.describe = describe_card,
                              .is_over = is_addition_over,
                              .validator = CHANGE_VALIDATOR_ADDED,
                              .card_at = AT(ValidatorAdded.card),
                              .verb = "add validator"},
    [EVENT_ValidatorRemoved] = {.describe = describe_removal,
                                .is_over = is_removal_over,
                                .validator = CHANGE_VALIDATOR_REMOVED,
                                .replaces_at = AT(ValidatorRemoved.replaces)},
    [EVENT_ValidatorKeyRotated] = {.describe = describe_card,
                                   .is_over = is_replacement_over,
                                   .validator = CHANGE_VALIDATOR_REPLACED,
                                   .card_at = AT(ValidatorKeyRotated.card),
                                   .replaces_at = AT(ValidatorKeyRotated.replaces),
                                   .verb = "replace the key of"},
    [EVENT_ValidatorReinstated] = {.describe = describe_card,
                                   .is_over = is_replacement_over,
                                   .validator = CHANGE_VALIDATOR_REPLACED,
                                   .card_at = AT(ValidatorReinstated.card),
                                   .replaces_at = AT(ValidatorReinstated.replaces),
                                   .verb = "reinstate"},
    [EVENT_RootSetChanged] = {.describe = describe_t0, .is_over = is_t0_over},
    [EVENT_ParameterChanged] = {.describe = describe_parameter, .is_over = is_parameter_over},
    [EVENT_NamespaceCreated] = {.describe = describe_namespace, .is_over = is_namespace_over},
    [EVENT_NamespaceRootReplaced] = {.describe = describe_root, .is_over = is_root_over},
    [EVENT_RootActsApproved] = {.describe = describe_acts, .is_over = are_acts_over},
    [EVENT_ProposalVoided] = {.describe = describe_void, .is_over = is_void_over},
};

const struct change_kind *change_kind_of(const struct proposal *proposal)
{
    const size_t type = proposal->event.type;

    MUST(type < N_ELEMENTS(kinds) && kinds[type].describe != nullptr);
    return &kinds[type];
}

const struct span *change_card(const struct proposal *proposal)
{
    const struct change_kind *kind = change_kind_of(proposal);

    return kind->validator == CHANGE_VALIDATOR_ADDED || kind->validator == CHANGE_VALIDATOR_REPLACED
               ? field_at(proposal, kind->card_at)
               : nullptr;
}

void change_text(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    change_kind_of(proposal)->describe(proposal, out);
}

void support_text(const struct proposal *proposal, char out[CHANGE_TEXT_BYTES])
{
    struct support support = proposal_support(proposal);
    int n = snprintf(out, CHANGE_TEXT_BYTES, "%u of %u T0 keys", support.t0, support.t0_needed);

    if (support.t0_needed == 0) {
        (void)snprintf(out, CHANGE_TEXT_BYTES, "%u of %u validators", support.validators,
                       support.validators_needed);
        return;
    }
    if (support.validators_needed > 0 && n > 0)
        (void)snprintf(out + n, CHANGE_TEXT_BYTES - (size_t)n, ", or %u of %u validators",
                       support.validators, support.validators_needed);
    if (support.next_needed > 0 && n > 0)
        (void)snprintf(out + n, CHANGE_TEXT_BYTES - (size_t)n, ", and %u of %u new ones",
                       support.next, support.next_needed);
}
