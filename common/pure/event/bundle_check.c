/* What a bundle must pass beyond its form and its own signature. */
#include "common/pure/cert/epoch_proof.h"
#include "common/pure/event/approval.h"
#include "common/pure/event/bundle.h"
#include "common/pure/event/event.h"
#include "common/pure/event/login.h"
#include "common/pure/event/rotation.h"
#include "common/pure/event/joint.h"

enum bundle_verdict bundle_check_limits(const struct bundle_view *bundle,
                                        const struct bundle_limits *limits)
{
    size_t cursor = 0;
    struct span event;

    if (bundle->is_large && limits->allows_large)
        return bundle->cost > limits->block_cost_max ? BUNDLE_TOO_COSTLY : BUNDLE_OK;
    if (bundle->bytes.size > limits->bundle_bytes_max ||
        bundle->events.n > limits->bundle_events_max)
        return BUNDLE_TOO_LARGE;
    if (bundle->cost > limits->block_cost_max)
        return BUNDLE_TOO_COSTLY;
    while (bundle->bytes.size > limits->event_bytes_max &&
           blobs_next(&bundle->events, &cursor, &event)) {
        if (event.size > limits->event_bytes_max)
            return BUNDLE_TOO_LARGE;
    }
    return BUNDLE_OK;
}

static bool is_proved(const struct payload_KeyRotated *asked, const struct key *actor,
                      const struct hash *chain)
{
    const struct rotation rotation = {
        *chain, key_is_zero(&asked->old_key) ? *actor : asked->old_key, asked->new_key};
    uint8_t statement[ROTATION_BYTES];

    rotation_statement(&rotation, statement);
    return sig_check_ed25519(&asked->new_key, span_of(statement, sizeof(statement)),
                             &asked->possession);
}

static bool has_consented(const struct payload_KeyEnrolled *asked,
                          const struct wire_bundle_body *body, const struct hash *chain)
{
    const struct joint_consent place = {*chain, body->space, asked->member};

    if (asked->login.size > 0)
        return login_consent_verify(&(struct login_consent){place, body->actor, asked->login},
                                    &asked->subject, &asked->consent);
    return joint_consent_verify(&place, &asked->subject, &asked->consent);
}

static bool has_signature_of_key(enum event_type type)
{
    return type == EVENT_KeyRotated || type == EVENT_KeyEnrolled;
}

static bool has_signers(enum event_type type)
{
    return type != EVENT_NONE && (type == EVENT_ObservationsAnchored || approval_is_needed(type));
}

static struct span signers_of(enum event_type type, union event_payload *payload)
{
    return type == EVENT_ObservationsAnchored ? payload->ObservationsAnchored.signatures
                                              : *approvals_of(type, payload);
}

static enum bundle_verdict check_approvals(enum event_type type, union event_payload *payload,
                                           const struct hash *chain)
{
    struct hash content = type == EVENT_ObservationsAnchored
                              ? approval_content_of_anchor(&payload->ObservationsAnchored)
                              : approval_content(chain, type, payload);
    return approvals_verify(signers_of(type, payload), chain, &content) ? BUNDLE_OK
                                                                        : BUNDLE_BAD_APPROVAL;
}

/* The candidate itself says that it has caught up. */
static bool has_caught_up(const struct payload_EpochChanged *asked, const struct hash *chain)
{
    const struct caught_up caught_up = {
        .height = asked->height,
        .block = asked->block,
        .who = {card_digest(asked->id), asked->key, asked->instance}};
    uint8_t statement[STATEMENT_BYTES_MAX];
    size_t size = statement_caught_up(chain, &caught_up, statement);

    return sig_check_ed25519(&asked->key, span_of(statement, size), &asked->signature);
}

/* EVENT_NONE also for what is no event. */
static enum event_type type_of(struct span bytes, struct wire_event *ret_event)
{
    return wire_decode_as(WIRE_event, bytes, ret_event) == WIRE_OK ? event_type_of(ret_event->type)
                                                                   : EVENT_NONE;
}

static enum bundle_verdict check_event(const struct bundle_view *bundle, enum event_type type,
                                       struct span bytes, const struct hash *chain)
{
    union event_payload payload;

    /* A malformed payload proves nothing and changes nothing: execution rejects it. */
    if (event_payload_decode(type, bytes, &payload).verdict != PAYLOAD_OK)
        return BUNDLE_OK;
    if (type == EVENT_KeyRotated)
        return is_proved(&payload.KeyRotated, &bundle->body.actor, chain) ? BUNDLE_OK
                                                                          : BUNDLE_BAD_PROOF;
    if (type == EVENT_KeyEnrolled)
        return has_consented(&payload.KeyEnrolled, &bundle->body, chain) ? BUNDLE_OK
                                                                         : BUNDLE_BAD_PROOF;
    if (type == EVENT_EpochChanged)
        return has_caught_up(&payload.EpochChanged, chain) ? BUNDLE_OK : BUNDLE_BAD_PROOF;
    return check_approvals(type, &payload, chain);
}

/* What changes the validators. Many of them in one bundle would cost a verifier seconds: each has
 * signatures inside. */
static bool must_be_alone(enum event_type type)
{
    return type == EVENT_EpochChanged || has_signers(type);
}

bool event_has_proofs(enum event_type type)
{
    return has_signature_of_key(type) || must_be_alone(type);
}

constexpr unsigned FEW_APPROVALS = 5;

bool bundle_has_many_approvals(const struct bundle_view *bundle)
{
    size_t cursor = 0;
    struct span bytes;
    struct wire_event event;
    UNCLEARED union event_payload payload;

    if (!blobs_next(&bundle->events, &cursor, &bytes) ||
        bytes.size <= FEW_APPROVALS * APPROVAL_BYTES)
        return false;
    enum event_type type = type_of(bytes, &event);
    return has_signers(type) &&
           event_payload_decode(type, event.payload, &payload).verdict == PAYLOAD_OK &&
           signers_of(type, &payload).size > FEW_APPROVALS * APPROVAL_BYTES;
}

/* Older rules do not know a later type, and ask nothing of it. */
static enum event_type type_under(uint64_t rules, struct span bytes, struct wire_event *ret_event)
{
    enum event_type type = type_of(bytes, ret_event);

    return event_rules(type) <= rules ? type : EVENT_NONE;
}

static enum bundle_verdict check_mix(const struct bundle_view *bundle, uint64_t rules)
{
    size_t cursor = 0;
    struct span bytes;
    struct wire_event event;
    uint32_t n_rotations = 0;

    for (uint32_t i = 0; bundle->events.n > 1 && blobs_next(&bundle->events, &cursor, &bytes);
         i++) {
        enum event_type type = type_under(rules, bytes, &event);
        if (must_be_alone(type) && (i > 0 || type != EVENT_RootActsApproved))
            return BUNDLE_NOT_ALONE;
        if (has_signature_of_key(type) && ++n_rotations > BUNDLE_ROTATIONS_MAX)
            return BUNDLE_TOO_MANY_ROTATIONS;
    }
    return BUNDLE_OK;
}

enum bundle_verdict bundle_check_proofs(const struct bundle_view *bundle, const struct hash *chain)
{
    return bundle_check_proofs_under(bundle, chain, UINT64_MAX);
}

enum bundle_verdict bundle_check_proofs_under(const struct bundle_view *bundle,
                                              const struct hash *chain, uint64_t rules)
{
    size_t cursor = 0;
    struct span bytes;
    struct wire_event event;

    if (!bundle->has_proofs)
        return BUNDLE_OK;
    enum bundle_verdict verdict = check_mix(bundle, rules); /* before any signature is looked at */
    while (verdict == BUNDLE_OK && blobs_next(&bundle->events, &cursor, &bytes)) {
        enum event_type type = type_under(rules, bytes, &event);
        if (event_has_proofs(type))
            verdict = check_event(bundle, type, event.payload, chain);
    }
    return verdict;
}
