#include "tests/whole/workloads/lab.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/rotation.h"
#include "tests/oracle/draw/draw.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/run/run.h"
#include "common/pure/event/approval.h"
#include "common/pure/event/joint.h"

constexpr unsigned EVENTS_MAX = 3;

static struct flavour flavour;
static struct draw lab;

struct key lab_owner(uint32_t i)
{
    return key_numbered(i);
}

uint64_t lab_expiry_height(void)
{
    return history.height + run.genesis->parameters.bundle_expiry_heights_max / 2;
}

/* Adds the signature of a rotation's new key, or of an enrolled key. */
static struct wire_event add_proof(struct wire_event event, const struct bundle_draft *draft)
{
    const enum event_type type = event_type_of(event.type);
    uint8_t statement[ROTATION_BYTES + JOINT_CONSENT_BYTES];
    union event_payload payload;

    if ((type != EVENT_KeyRotated && type != EVENT_KeyEnrolled) ||
        event_payload_decode(type, model_copy(event.payload), &payload).verdict != PAYLOAD_OK)
        return event;
    if (type == EVENT_KeyRotated) {
        struct payload_KeyRotated *asked = &payload.KeyRotated;
        const struct key *old = key_is_zero(&asked->old_key) ? &draft->actor : &asked->old_key;
        rotation_statement(&(struct rotation){draft->chain, *old, asked->new_key}, statement);
        asked->possession = fake_sign(&asked->new_key, span_of(statement, ROTATION_BYTES));
    } else {
        struct payload_KeyEnrolled *asked = &payload.KeyEnrolled;
        joint_consent_statement(&(struct joint_consent){draft->chain, draft->space, asked->member},
                                statement);
        asked->consent = fake_sign(&asked->subject, span_of(statement, JOINT_CONSENT_BYTES));
        /* Nodes have to notice that the consent is for another member. */
        if (one_in(8) || !key_is_numbered(&asked->subject))
            asked->member = company_of_key(&draft->actor);
    }
    return draw_encode(&lab, type, &payload);
}

static struct span encode(struct wire_event event, const struct bundle_draft *draft)
{
    static uint8_t bytes[EVENT_BYTES_MAX];

    event = add_proof(event, draft);
    event.canonicalizer = span_of_text(EVENT_CANONICALIZER);
    event.canonicalizer_version = EVENT_CANONICALIZER_VERSION;
    event.hlc_wall_ms = lab.time_ms;
    if (trace_level != TRACE_NOTHING)
        trace("ee%02x signs %s", draft->actor.b[1], model_describe(event.type, event.payload));
    return model_copy(span_of(bytes, wire_encode(WIRE_event, &event, bytes, sizeof(bytes))));
}

/* The first event chooses the signer. An empty result means that the event is left out. */
static struct span draw_event(uint32_t space, struct bundle_draft *draft)
{
    const struct drawn_kind *kind = flavour_draw_kind(&flavour, choices());

    if (kind->draw == draw_parameter || kind->draw == draw_namespace ||
        kind->draw == draw_choice_of_reads)
        return NO_NAME;
    lab.rng.state = lab.seed = rng_next(choices());
    draw_begin(&lab, space);
    const struct wire_event event =
        one_in(2 + (uint32_t)history.of[space].n_records / 4) ? draw_grant(&lab) : kind->draw(&lab);
    /* The keys of users sign only for their own workloads. T0 does not hurry ahead of them. */
    if (!key_is_numbered(&lab.signer) &&
        !(model_is_t0(&lab.signer) && key_is_zero(&lab.seen_key))) {
        const struct key first = key_numbered(draw(0, flavour.n_keys - 1));
        lab.signer = model_newest_key(lab.model, &first);
    }
    if (draft->n_events == 0)
        draft->actor = lab.signer;
    lab.signer = draft->actor;
    return encode(draw_adapt_to_members(&lab, event), draft);
}

static struct span approve_acts(uint32_t space, const struct bundle_draft *draft)
{
    union event_payload payload = {
        .RootActsApproved = {draft->space, lab.model->spaces.at[space].n_root_changes + 1,
                             bundle_events_hash(draft->events, draft->n_events),
                             .expires_at_ms = lab.time_ms + 86400000}};
    const struct hash content = approval_content(&draft->chain, EVENT_RootActsApproved, &payload);
    uint8_t statement[APPROVAL_STATEMENT_BYTES];
    struct approvals approvals = {.n = 0};

    approval_statement(&draft->chain, &content, statement);
    /* Now and then a member tries it with its own T0 key alone. */
    for (uint32_t n = one_in(12) ? 1 : T0_KEYS; n-- > 0;) {
        const struct key *key = &run.t0[n].public_key;
        MUST(approvals_add(
            &approvals,
            &(struct approval){*key, fake_sign(key, span_of(statement, sizeof(statement)))}));
    }
    payload.RootActsApproved.approvals = approvals_bytes(&approvals);
    return encode(draw_encode(&lab, EVENT_RootActsApproved, &payload), draft);
}

static struct apm2_bundle *sign(uint32_t space, struct bundle_draft draft)
{
    struct span approved[1 + EVENTS_MAX];
    uint8_t statement[BUNDLE_STATEMENT_BYTES];
    size_t capacity = KIB;

    if (model_is_t0(&draft.actor)) {
        approved[0] = approve_acts(space, &draft);
        memcpy(approved + 1, draft.events, draft.n_events++ * sizeof(*approved));
        draft.events = approved;
        draft.actor = run.admin.key;
    }
    for (uint32_t i = 0; i < draft.n_events; i++)
        capacity += draft.events[i].size;
    bundle_statement(&draft, statement);
    const struct sig signature = fake_sign(&draft.actor, span_of(statement, sizeof(statement)));
    struct apm2_bundle *bundle = mem_new(1, sizeof(*bundle) + capacity);
    bundle->size = bundle_assemble(&draft, &signature, bundle->bytes, capacity);
    const struct hash id = hash_bytes(span_of(bundle->bytes, bundle->size));
    memcpy(bundle->id, id.b, sizeof(id.b));
    return bundle;
}

static struct bundle_draft begin_draft(uint32_t space, const struct span *events)
{
    if (lab.flavour == nullptr) {
        flavour = flavour_draw(choices());
        flavour.joint = run.joint_space != KERNEL ? JOINT_RIVALS : JOINT_NONE;
        lab = (struct draw){.flavour = &flavour, .last_resource = span_of_text("a/1")};
    }
    lab.model = history_model();
    lab.time_ms = true_wall_ms();
    return (struct bundle_draft){run.genesis->chain, lab.model->spaces.at[space].name,
                                 .nonce = rng_next(choices()), .expiry_height = lab_expiry_height(),
                                 .events = events};
}

struct apm2_bundle *lab_draw_bundle(uint32_t space, const struct key *seen_key)
{
    struct span events[EVENTS_MAX] = {{nullptr, 0}};
    struct bundle_draft draft = begin_draft(space, events);

    lab.seen_key = seen_key != nullptr ? *seen_key : (struct key){{0}};
    for (uint32_t n = one_in(3) ? EVENTS_MAX : 1; n > 0; n--) {
        events[draft.n_events] = draw_event(space, &draft);
        draft.n_events += events[draft.n_events].size > 0;
    }
    return draft.n_events > 0 ? sign(space, draft) : nullptr;
}

struct apm2_bundle *lab_make_bundle(uint32_t space, const struct key *signer, enum event_type type,
                                    const union event_payload *payload)
{
    struct span event = NO_NAME;
    struct bundle_draft draft = begin_draft(space, &event);

    draft.actor = *signer;
    draft.n_events = 1;
    event = encode(draw_encode(&lab, type, payload), &draft);
    return sign(space, draft);
}

void lab_send_one(uint32_t space, const struct key *signer, enum event_type type,
                  const union event_payload *payload)
{
    lab_send(space, &(struct apm2_bundle *){lab_make_bundle(space, signer, type, payload)}, 1);
}
