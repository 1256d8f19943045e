#include "common/pure/governance/rules.h"
#include "tests/oracle/script.h"

constexpr unsigned AMPLE = 500;
constexpr unsigned OPENING_GRANTS = 8;

static struct span card_of(uint32_t i)
{
    uint8_t bytes[CARD_BYTES_MAX];
    const uint32_t number = FIRST_VALIDATOR_KEY + i;
    const struct wire_card card = {.id = text_of("n%u", i),
                                   .address = text_of("n%u", i),
                                   .key = key_numbered(number),
                                   .instance = {{(uint8_t)number}},
                                   .feed = key_numbered(number + 10),
                                   .consensus_curve = key_numbered(number + 20),
                                   .anti_entropy_curve = key_numbered(number + 30),
                                   .schema_registry_curve = key_numbered(number + 40),
                                   .consensus_port = 9090,
                                   .anti_entropy_port = 9091,
                                   .schema_registry_port = 9095,
                                   .client_port = 9096};

    return model_copy(span_of(bytes, wire_encode(WIRE_card, &card, bytes, sizeof(bytes))));
}

/* What is the same for all seeds. */
static struct authority_genesis founders(void)
{
    static struct authority_schema schemas[EVENT_NONE];
    static struct authority_grant grants[3];
    static struct span cards[N_VALIDATORS];
    static struct t0_set t0;
    static uint32_t n_schemas;

    if (n_schemas == 0) {
        for (enum event_type type = 0; type < EVENT_NONE; type++)
            if (event_info(type)->fields != nullptr)
                schemas[n_schemas++] = (struct authority_schema){
                    span_of_text(event_info(type)->name), {{1, (uint8_t)type}}};
        for (uint32_t i = 0; i < N_VALIDATORS; i++)
            cards[i] = card_of(i);
        grants[0] = (struct authority_grant){text_of("root"), key_numbered(0), text_of("kernel"),
                                             RIGHTS_ALL};
        grants[1] =
            (struct authority_grant){text_of("root"), key_numbered(0), text_of("team"), RIGHTS_ALL};
        grants[2] = (struct authority_grant){text_of("second"), key_numbered(1), text_of("kernel"),
                                             RIGHTS_ALL};
        t0 = (struct t0_set){3,
                             2,
                             {key_numbered(FIRST_T0_KEY), key_numbered(FIRST_T0_KEY + 1),
                              key_numbered(FIRST_T0_KEY + 2)}};
    }
    return (struct authority_genesis){.grants = grants,
                                      .schemas = schemas,
                                      .n_schemas = n_schemas,
                                      .cards = cards,
                                      .n_cards = N_VALIDATORS,
                                      .t0 = &t0};
}

static uint32_t draw_limit(struct rng *rng, uint32_t low, uint32_t high)
{
    return rng_chance(rng, 200) ? (uint32_t)rng_between(rng, low, high) : AMPLE;
}

static struct authority_genesis draw_genesis(struct rng *rng)
{
    static const uint64_t margins_ms[] = {0, TICK_MS, 1000, 1000, 2000};
    struct authority_genesis genesis = founders();
    struct authority_limits *limits = &genesis.limits;

    genesis.n_grants = (uint32_t)rng_between(rng, 1, 4);
    genesis.n_grants -= genesis.n_grants == 4;
    genesis.time_ahead_max_ms = margins_ms[rng_below(rng, N_ELEMENTS(margins_ms))];
    genesis.parameters.reads_open = rng_below(rng, 2);
    genesis.parameters.rules_version =
        rng_chance(rng, 150) ? rng_between(rng, 1, (uint32_t)rules_known - 1) : rules_known;
    limits->leases = draw_limit(rng, 2, 12);
    limits->capabilities = draw_limit(rng, 4, 10);
    limits->actors = draw_limit(rng, 8, 32) / 2;
    limits->objects = draw_limit(rng, 2, 16);
    limits->object_cells = draw_limit(rng, 4, 40);
    limits->expiry_heights_max = (uint32_t)rng_between(rng, 2, 10);
    limits->leases_reserved = limits->capabilities_reserved = limits->actors_reserved = 2 * AMPLE;
    limits->objects_reserved = limits->object_cells_reserved = 2 * AMPLE;
    return genesis;
}

/* Quotas are rare and the tables small, so that promises mostly fit and the rest gets filled. */
static void draw_scarcity(struct rng *rng, struct script *script)
{
    struct authority_limits *limits = &script->genesis.limits;

    script->flavour.fills_tables = true;
    script->flavour.quotas = 20;
    limits->leases = (uint32_t)rng_between(rng, 10, 24);
    limits->actors = (uint32_t)rng_between(rng, 28, 44);
    limits->capabilities = (uint32_t)rng_between(rng, 28, 60);
    limits->objects = (uint32_t)rng_between(rng, 96, 160);
    limits->object_cells = (uint32_t)rng_between(rng, 128, 300);
}

/* Rivals share `kernel` from the start, and one of them owns `team`. Other runs may hand any root
 * over to T0, and take it back. */
static void draw_consortium(struct rng *rng, struct script *script)
{
    static struct authority_grant grants[2];
    struct authority_genesis *genesis = &script->genesis;

    script->flavour.joint = rng_chance(rng, 500) ? JOINT_RIVALS : JOINT_ANYHOW;
    script->flavour.n_keys = N_COMPANIES * (uint32_t)rng_between(rng, 2, 3);
    /* A veto needs a policy, its seats, a request and its approval, which few other runs reach. */
    if (script->flavour.joint == JOINT_RIVALS && script->flavour.seed % 3 == 1)
        script->flavour.theme = THEME_APPROVALS;
    if (script->flavour.joint == JOINT_RIVALS)
        genesis->parameters.rules_version = rules_known;
    else if (rng_chance(rng, 700))
        return;
    if (rng_chance(rng, 350))
        draw_scarcity(rng, script);
    memcpy(grants, genesis->grants, sizeof(grants));
    grants[0].actor = joint_root_key;
    genesis->grants = grants;
    genesis->n_grants = N_ELEMENTS(grants);
}

static uint64_t draw_pause_ms(struct rng *rng)
{
    static const uint64_t long_ms[] = {40000, 40000, 598000, 3540000, 7 * 86400000 - 2000};

    if (rng_chance(rng, 8))
        return long_ms[rng_below(rng, N_ELEMENTS(long_ms))];
    if (rng_chance(rng, 400))
        return 0;
    return TICK_MS * rng_between(rng, 1, rng_chance(rng, 100) ? 20 : 2);
}

/* Half of the events contend for locks. Some runs begin before leases and keys exclude each other.
 */
static void add_locks(struct script *script)
{
    script->flavour.has_locks = true;
    if (script->flavour.joint != JOINT_RIVALS && script->flavour.seed % 3 == 0)
        script->genesis.parameters.rules_version = RULES_LOCK_KEYS - 1;
    for (uint32_t i = 4 * OPENING_GRANTS; i < script->n_moves; i++) {
        struct move *move = &script->moves[i];
        const uint64_t choice = move->seed / 64 % 100;
        if (choice >= 50)
            continue;
        move->draw = choice == 0 ? draw_parameter : choice < 5 ? draw_recall : draw_contention;
        move->n_rounds = move->draw == draw_recall ? 2 : 0;
    }
}

void script_draw(uint64_t seed, struct script *ret_script)
{
    struct rng rng = {seed};
    struct move move = {.time_ms = 1000000000};
    const uint32_t per_block = (uint32_t)rng_between(&rng, 1, 8);

    ret_script->flavour = flavour_draw(&rng);
    ret_script->genesis = draw_genesis(&rng);
    if (rng_chance(&rng, 330))
        draw_consortium(&rng, ret_script);
    ret_script->flavour.may_bar_votes =
        ret_script->genesis.parameters.rules_version >= RULES_NO_VETO || seed % 4 == 0;
    const bool has_members = ret_script->flavour.joint != JOINT_NONE;
    ret_script->n_moves = (uint32_t)rng_between(&rng, MOVES_MAX / 3, MOVES_MAX);
    for (uint32_t i = 0; i < ret_script->n_moves; i++) {
        const struct drawn_kind *kind = flavour_draw_kind(&ret_script->flavour, &rng);
        if (rng_below(&rng, per_block) == 0) {
            move.block++;
            move.time_ms += draw_pause_ms(&rng);
        }
        move.draw = i < OPENING_GRANTS ? draw_grant : rng_chance(&rng, 30) ? nullptr : kind->draw;
        if (has_members && (i < 4 * OPENING_GRANTS || rng_chance(&rng, 60)))
            move.draw = draw_grant;
        else if (has_members && rng_chance(&rng, 30))
            move.draw = ret_script->flavour.joint == JOINT_RIVALS ? draw_rotation : draw_namespace;
        else if (ret_script->flavour.fills_tables && rng_chance(&rng, 300))
            move.draw = draw_greed;
        move.seed = rng_next(&rng);
        move.n_rounds =
            move.draw == kind->draw && rng_below(&rng, 4 * kind->crowd + 1) == 0 ? kind->crowd : 0;
        if (move.draw == draw_versions)
            move.n_rounds =
                ret_script->flavour.floods_versions ? (uint32_t)(move.seed % kind->crowd) : 0;
        if (move.draw == draw_greed && move.seed % 4 == 0)
            move.n_rounds = (uint32_t)(move.seed / 4 % 40);
        ret_script->moves[i] = move;
    }
    if (seed % 8 == 3 || seed % 8 == 4)
        add_locks(ret_script);
}
