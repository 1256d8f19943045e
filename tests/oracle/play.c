/* Turns the moves of a script into bundles and blocks. */
#include <inttypes.h>
#include <stdio.h>

#include "common/pure/base/hash.h"
#include "common/pure/event/lease_id.h"
#include "tests/oracle/script.h"
#include "tests/oracle/trial.h"
#include "common/platform/os/mem.h"

constexpr unsigned EVENTS_MAX = 4096;

struct player {
    struct trial trial;
    struct draw draw;
    struct reach *reach;
    uint64_t rewound_ms;
    struct bundle_view earlier; /* to be replayed */

    /* The block that is being put together. */
    uint32_t n_bundles, n_events;
    struct bundle_view bundles[EVENTS_MAX];
    struct span events[EVENTS_MAX];
};

static struct span encode_intact(struct wire_event event)
{
    static uint8_t bytes[2 * EVENT_BYTES_MAX];

    if (event.canonicalizer.size == 0) {
        event.canonicalizer = span_of_text(EVENT_CANONICALIZER);
        event.canonicalizer_version = EVENT_CANONICALIZER_VERSION;
    }
    return model_copy(span_of(bytes, wire_encode(WIRE_event, &event, bytes, sizeof(bytes))));
}

/* Nobody can sign as T0. Its bundles get their approval, and a validator or an actor signs them. */
static void approve_root_acts(struct player *player)
{
    struct draw draw = player->draw;
    uint32_t n_earlier = 0;

    for (struct bundle_view *bundle = player->bundles; bundle < player->bundles + player->n_bundles;
         bundle++) {
        if (!model_is_t0(&bundle->body.actor))
            continue;
        const uint32_t space = model_space(draw.model, bundle->body.space), n = bundle->events.n;
        const struct payload_RootActsApproved asked = {
            bundle->body.space,
            (space != MODEL_NONE ? draw.model->spaces.at[space].n_root_changes : 0) + ++n_earlier,
            .acts = bundle_events_hash(bundle->events.items, n)};
        struct span *events = mem_new(n + 1, sizeof(*events));
        draw.rng.state = bundle->body.nonce + 1;
        events[0] = encode_intact(draw_root_approval(&draw, asked));
        memcpy(events + 1, bundle->events.items, n * sizeof(*events));
        bundle->events.items = events;
        bundle->body.n_events = ++bundle->events.n;
        bundle->body.actor = draw.model->parameters.rules_version >= 5 && !draw_one_in(&draw, 6)
                                 ? key_numbered(FIRST_VALIDATOR_KEY)
                                 : draw_key(&draw);
    }
}

static const char *end_block(struct player *player, bool is_config)
{
    const bool leaps = (player->draw.seed + player->trial.height) % 23 == 0;
    const struct trial_block block = {player->draw.time_ms, player->bundles, player->n_bundles,
                                      is_config,
                                      leaps && player->draw.model->parameters.rules_version >= 7};

    approve_root_acts(player);
    EXPECT_SAME(trial_apply(&player->trial, &block, player->draw));
    player->draw.model = trial_model(&player->trial);
    EACH (record, player->draw.model->records)
        player->reach->n[event_type_of(record->type)][record->outcome]++;
    player->n_bundles = player->n_events = 0;
    if (authority_rewinds(execution_authority(player->trial.execution)))
        player->rewound_ms += TICK_MS * draw_below(&player->draw, 160);
    return nullptr;
}

static void begin_bundle(struct player *player)
{
    struct draw *draw = &player->draw;
    const uint32_t heights_max = (uint32_t)draw->model->parameters.expiry_heights_max;
    struct bundle_view *bundle = &player->bundles[player->n_bundles++];
    const uint64_t nonce = draw->seed + draw->round;

    *bundle = (struct bundle_view){
        .id = hash_bytes(span_of(&nonce, sizeof(nonce))),
        .body = {.space = draw->space_name, .actor = draw->signer, .nonce = nonce},
        .events.items = &player->events[player->n_events]};
    bundle->body.expiry_height = draw->model->height + 1 + draw_below(draw, heights_max + 1);
    switch (draw_below(draw, 4 * draw->flavour->oddity)) {
    case 0:
        if (draw->flavour->joint != JOINT_RIVALS) /* there an event has to keep its signer */
            bundle->body.actor = player->earlier.body.actor;
        bundle->body.nonce = player->earlier.body.nonce;
        break;
    case 1:
        bundle->body.expiry_height =
            draw->model->height + (draw_one_in(draw, 2) ? 0 : heights_max + 2);
        break;
    case 2:
        bundle->body.space = span_of_text("new");
        break;
    default:
        if (draw_one_in(draw, 12))
            player->earlier = *bundle;
    }
}

/* Some events are damaged on the way. */
static struct span encode(struct draw *draw, struct wire_event event)
{
    const uint32_t damage = draw_below(draw, 10 * draw->flavour->oddity);

    event.canonicalizer = span_of_text(damage == 0 ? "json" : EVENT_CANONICALIZER);
    event.canonicalizer_version = EVENT_CANONICALIZER_VERSION + (damage == 1);
    event.payload.size -= damage == 2;
    if (damage == 3)
        event.schema = (struct hash){{(uint8_t)draw_below(draw, 2)}};
    if (damage == 4)
        event.type = DRAW_TEXT(draw, "Nothing", "x.Nothing", "LeaseExpired", "ObjectsSettled",
                               "WorkOpened", "ActorRetired");
    return encode_intact(event);
}

static void add_event(struct player *player, const struct move *move)
{
    struct draw *draw = &player->draw;

    draw->rng.state = move->seed;
    const bool has_rivals = draw->flavour->joint == JOINT_RIVALS;
    const uint32_t other_space = draw_below(draw, has_rivals ? 6 : 18);
    const bool follows = draw_one_in(draw, 10) && !has_rivals, may_join = !draw_one_in(draw, 3);
    draw_begin(draw, other_space < draw->model->spaces.n ? other_space : 0);
    if (model_is_t0(&draw->signer) &&
        (move->draw == draw_parameter || move->draw == draw_namespace))
        draw->signer = draw_key(draw);
    const struct span event = encode(draw, draw_adapt_to_members(draw, move->draw(draw)));

    struct bundle_view *bundle =
        player->n_bundles > 0 ? &player->bundles[player->n_bundles - 1] : nullptr;
    if (bundle == nullptr || !may_join || bundle->events.n + 1 == BUNDLE_EVENTS_MAX ||
        !span_eq(bundle->body.space, draw->space_name) ||
        !(follows || key_eq(&bundle->body.actor, &draw->signer)))
        begin_bundle(player);
    bundle = &player->bundles[player->n_bundles - 1];
    if (move->draw == draw_issue || move->draw == draw_await)
        draw->last_lease = lease_id(&bundle->id, bundle->events.n);
    player->events[player->n_events++] = event;
    bundle->body.n_events = ++bundle->events.n;
}

static bool wants_own_block(const struct move *move)
{
    return (move->draw == draw_parameter || move->draw == draw_namespace) && move->seed % 16 != 0;
}

const char *script_play(const struct script *script, bool traces, struct reach *reach)
{
    static struct player player;
    const struct move *end = script->moves + script->n_moves;
    struct draw *draw = &player.draw;

    player.reach = reach;
    trial_begin(&player.trial, script, traces);
    *draw = (struct draw){.flavour = &script->flavour,
                          .model = trial_model(&player.trial),
                          .last_resource = span_of_text("a/1")};
    for (const struct move *move = script->moves; move < end; move++) {
        draw->time_ms = move->time_ms - player.rewound_ms;
        draw->seed = move->seed;
        for (draw->round = move->n_rounds > 0;
             move->draw != nullptr && draw->round <= move->n_rounds; draw->round++)
            add_event(&player, move);
        draw->rng.state = ~move->seed;
        if (move + 1 == end || move[1].block != move->block || wants_own_block(move) ||
            wants_own_block(move + 1))
            EXPECT_SAME(end_block(&player, wants_own_block(move) || move->seed % 32 == 0));
    }
    return trial_end(&player.trial);
}
