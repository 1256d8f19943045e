#include "tests/whole/workloads/lab.h"

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/rotation.h"
#include "tests/oracle/draw/draw.h"
#include "tests/support/fake_sig.h"
#include "tests/whole/checkers/history.h"
#include "tests/whole/run/run.h"

#define EVENTS_MAX 3u

static struct flavour flavour;
static struct draw lab;

struct key lab_owner(uint32_t i)
{
    return key_numbered(i);
}

static struct wire_event prove_possession(struct wire_event event, const struct key *signer)
{
    union event_payload payload;
    struct payload_KeyRotated *asked = &payload.KeyRotated;
    uint8_t statement[ROTATION_BYTES];

    MUST(event_payload_decode(EVENT_KeyRotated, event.payload, &payload).verdict == PAYLOAD_OK);
    rotation_statement(&(struct rotation){run.genesis->chain,
                                          key_is_zero(&asked->old_key) ? *signer : asked->old_key,
                                          asked->new_key},
                       statement);
    asked->possession = fake_sign(&asked->new_key, span_of(statement, sizeof(statement)));
    return draw_encode(&lab, EVENT_KeyRotated, &payload);
}

/* The first event chooses the signer. An empty result means that the event is left out. */
static struct span draw_event(struct bundle_draft *draft)
{
    static uint8_t bytes[EVENT_BYTES_MAX];
    const struct drawn_kind *kind = flavour_draw_kind(&flavour, &run_rng);

    if (kind->draw == draw_parameter || kind->draw == draw_namespace)
        return NO_NAME;
    lab.rng.state = lab.seed = rng_next(&run_rng);
    draw_begin(&lab, LAB);
    struct wire_event event =
        one_in(2 + (uint32_t)history.of[LAB].n_records / 4) ? draw_grant(&lab) : kind->draw(&lab);
    if (draft->n_events == 0)
        draft->actor = lab.signer;
    /* The users hold capabilities here only in order to read. */
    for (uint32_t i = 0; i < run.n_users; i++)
        if (key_eq(&draft->actor, &run.users[i].key))
            draft->actor = draw_key(&lab);
    if (event_type_of(event.type) == EVENT_KeyRotated)
        event = prove_possession(event, &draft->actor);
    event.canonicalizer = span_of_text(EVENT_CANONICALIZER);
    event.canonicalizer_version = EVENT_CANONICALIZER_VERSION;
    event.hlc_wall_ms = lab.time_ms;
    if (trace_level != TRACE_NOTHING)
        trace("ee%02x signs %s", draft->actor.b[1], model_describe(event.type, event.payload));
    return model_copy(span_of(bytes, wire_encode(WIRE_event, &event, bytes, sizeof(bytes))));
}

struct apm2_bundle *lab_draw_bundle(uint64_t expiry_height)
{
    struct span events[EVENTS_MAX];
    struct bundle_draft draft = {run.genesis->chain, span_of_text(LAB_NAME),
                                 .nonce = rng_next(&run_rng), .expiry_height = expiry_height,
                                 .events = events};
    uint8_t statement[BUNDLE_STATEMENT_BYTES];
    size_t capacity = KIB;

    if (lab.flavour == NULL) {
        flavour = flavour_draw(&run_rng);
        lab = (struct draw){.flavour = &flavour, .last_resource = span_of_text("a/1")};
    }
    lab.model = history_model();
    lab.time_ms = true_wall_ms();
    for (uint32_t n = one_in(3) ? EVENTS_MAX : 1; n > 0; n--) {
        events[draft.n_events] = draw_event(&draft);
        capacity += events[draft.n_events].size;
        draft.n_events += events[draft.n_events].size > 0;
    }
    if (draft.n_events == 0)
        return NULL;
    bundle_statement(&draft, statement);
    const struct sig signature = fake_sign(&draft.actor, span_of(statement, sizeof(statement)));
    struct apm2_bundle *bundle = mem_new(1, sizeof(*bundle) + capacity);
    bundle->size = bundle_assemble(&draft, &signature, bundle->bytes, capacity);
    const struct hash id = hash_bytes(span_of(bundle->bytes, bundle->size));
    memcpy(bundle->id, id.b, sizeof(id.b));
    return bundle;
}
