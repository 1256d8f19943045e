/* Under the rules 5 the merge gives the values of a model that keeps all reports: in any order, in
 * any slices, with any repeats, and with anchors at any points. Node n3 lies about origins.
 * In every third seed, the namespaces are joint at some stages or at all of them.
 * MERGE_SEEDS=N runs more seeds. */
#include "tests/oracle/observations/obs_model.h"
#include "tests/support/merge_rig.h"

constexpr unsigned STAGES_MAX = 4;
constexpr unsigned COPIES_MAX = 160;

static struct {
    uint64_t seed;
    struct rng rng;
    struct obs_model model;
    struct obs_stage stages[STAGES_MAX];
    uint32_t n_stages, n_copies;
    bool has_horizon, is_always_joint;
    struct job copies[COPIES_MAX];
    uint32_t stage_of[COPIES_MAX];
} trial;

#define DEMAND(condition)                                                                          \
    do {                                                                                           \
        if (!(condition))                                                                          \
            ck_abort_msg("seed %u: %s", (unsigned)trial.seed, #condition);                         \
    } while (0)

static void add_copy(const struct drawn *drawn, uint32_t origin, uint32_t stage)
{
    struct job *job = &trial.copies[trial.n_copies];
    const struct span space = text(draw_spaces[drawn->space]);
    uint8_t value[16];
    static struct encoded unsigned_report;
    struct drawn keyless = *drawn;

    trial.stage_of[trial.n_copies++] = stage;
    job_begin(job, drawn, origin);
    keyless.key = 0;
    encode_drawn(&keyless, &unsigned_report);
    if (drawn->key != 0)
        obs_model_claim(&trial.model,
                        &(struct obs_claim){space,
                                            key_numbered(drawn->key),
                                            key_numbered(origin != 0 ? origin : drawn->key),
                                            {{(uint8_t)origin}},
                                            drawn->node,
                                            stage});
    for (uint32_t i = 0; i < drawn->n; i++) {
        const struct drawn_item *from = &drawn->items[i];
        struct obs_item item = {.op = (enum obs_op)from->op,
                                .name = {space, text(from->id), text(from->kind)},
                                .value = value_of(from, value),
                                .amount = from->number,
                                .has_file = from->has_file,
                                .is_record = drawn->is_record,
                                .stamp = drawn->stamp + i,
                                .place = drawn->place,
                                .source = job->encoded.id,
                                .key = key_numbered(drawn->key),
                                .instance = text(drawn->instance),
                                .has_request_id = drawn->writer % 2 == 0,
                                .request_id = drawn->writer,
                                .index = i,
                                .carrier = drawn->node,
                                .anchor = stage,
                                .claimed = key_numbered(origin != 0 ? origin : drawn->key),
                                .accounts = {{(uint8_t)origin}},
                                .content = unsigned_report.id};
        item.source.b[1] ^= (uint8_t)i;
        obs_model_add(&trial.model, &item);
    }
}

static uint32_t true_origin(uint32_t key)
{
    return key == 2 ? 1 : key;
}

static void draw_copies(struct rng *rng)
{
    struct drawn drawn = draw_record(rng, DRAW_BEGIN_MS, trial.seed % 4);

    for (uint32_t i = 0; i < drawn.n; i++)
        if (drawn.items[i].op == REPORT_ADD && rng_chance(rng, 300))
            drawn.items[i].op = REPORT_SUBTRACT;
    for (uint64_t n = rng_between(rng, 1, 4); n > 0; n--) {
        drawn.node = drawn.key != 0 ? rng_below(rng, 5) : drawn.node;
        if (trial.is_always_joint && drawn.key == 1 && rng_chance(rng, 200))
            drawn.key = 2; /* signed again after a rotation */
        const uint32_t origin =
            drawn.key != 0 && drawn.node >= 3 ? rng_below(rng, 4) : true_origin(drawn.key);
        add_copy(&drawn, origin, 1 + rng_below(rng, trial.n_stages));
    }
}

/* The horizon also ends claims and the wait for them, so with one all claims are endorsed. */
static void endorse_all(void)
{
    for (uint32_t i = 0; i < 12 * trial.n_stages; i++) {
        const struct drawn drawn = {.node = i % 2, .space = i / 2 % 2, .key = 1 + i / 4 % 3};
        add_copy(&drawn, true_origin(drawn.key), 1 + i / 12);
    }
}

/* Up to three records and the release of waiting entries are under way at a time. */
static void merge_stage(uint32_t stage)
{
    struct entry_key released = {.size = 0};
    struct job *left[COPIES_MAX];
    uint32_t n = 0;

    for (uint32_t i = 0; i < trial.n_copies; i++) {
        if (trial.stage_of[i] != stage)
            continue;
        const uint32_t at = rng_below(&slicing, n + 1);
        left[n] = &trial.copies[i];
        left[n++] = left[at];
        left[at] = &trial.copies[i];
    }
    for (uint32_t n_steps = 0; n > 0; n_steps++) {
        const uint32_t at = rng_below(&slicing, n < 3 ? n : 3);
        DEMAND(n_steps < 100000);
        if (job_step(left[at], rng_below(&slicing, 4)))
            left[at] = left[--n];
        merge.budget = rng_below(&slicing, 2);
        const bool is_released = merge_release_waiting(&merge, &released);
        DEMAND(is_released == (released.size == 0));
    }
    rig_release();
}

static bool is_part(const struct obs_value *value, uint32_t i, const struct wire_state_entry *entry)
{
    const struct obs_item *item = value->parts[i].item;

    return hash_eq(&item->source, &entry->source) && span_eq(item->value, entry->value) &&
           item->stamp == entry->stamp && item->has_file == (entry->file.size > 0) &&
           item->key.b[0] == (entry->actor.size > 0 ? entry->actor.data[0] : 0);
}

/* A sum that names an author has nobody else's amounts. */
static void check_sum(const struct obs_value *value, const struct wire_state_entry *sum)
{
    DEMAND(sum->total == (sum->op == REPORT_ADD ? value->increases : value->decreases));
    for (uint32_t i = 0; sum->carrier.size > 0 && i < value->n_parts; i++) {
        const struct obs_item *item = value->parts[i].item;
        DEMAND(item->op != OBS_ADD ||
               (sum->actor.size > 0 ? item->key.b[0] == sum->actor.data[0]
                                    : key_is_zero(&item->key) &&
                                          span_eq(text(draw_nodes[item->carrier]), sum->carrier)));
    }
}

/* Returns the number of the model's parts that the row stands for. */
static uint32_t check_row(const struct obs_value *value, const struct map_row *row)
{
    const struct wire_state_entry *entry = &row->entry;
    uint32_t n = 0;

    DEMAND(value->exists);
    if (report_op_is_amount(entry->op)) {
        check_sum(value, entry);
        for (uint32_t i = 0; i < value->n_parts; i++)
            n += value->parts[i].item->op == entry->op;
        return n;
    }
    if (entry_key_part(row->key) == PART_WINNER) {
        DEMAND(is_part(value, 0, entry));
        DEMAND(value->rule != OBS_ONCE || value->is_final == (entry->anchor != 0));
        return 1;
    }
    if (value->rule == OBS_ONCE && span_eq(value->parts[0].item->value, entry->value))
        return 0;
    for (uint32_t i = 0; i < value->n_parts; i++)
        n += value->rule == OBS_SET ? is_part(value, i, entry)
                                    : span_eq(value->parts[i].item->value, entry->value);
    DEMAND(n > 0);
    return 1;
}

static void check_values(uint32_t stage)
{
    for (uint32_t i = 0; i < 16; i++) {
        const struct obs_name name = {text(draw_spaces[i % 2]), text(draw_ids[i / 2 % 2]),
                                      text(draw_kinds[i / 4])};
        struct obs_value value = obs_model_value(&trial.model, trial.stages, stage, name);
        struct entry_key object;
        uint64_t n_parts = 0, totals = 0;
        entry_key_object(
            &object, RANGE_VALUE,
            &(struct wire_state_entry){.space = name.space, .id = name.id, .kind = name.kind});
        for (uint32_t at = map_place(entry_key_span(&object));
             at < map.n && span_begins_with(map.rows[at]->key, entry_key_span(&object)); at++) {
            n_parts += check_row(&value, map.rows[at]);
            if (map.rows[at]->entry.op == REPORT_PUT)
                totals = entry_sum(totals, map.rows[at]->entry.total);
        }
        DEMAND(n_parts == value.n_parts && totals == value.totals);
        obs_value_free(&value);
    }
    rig_audit();
}

/* Returns a digest of what reads show, without once:, which depends on anchors. */
static struct hash play(void)
{
    struct hash digest = {{0}};
    struct entry_key shown;

    rig_begin(true);
    for (uint32_t stage = 1; stage <= trial.n_stages; stage++) {
        const struct obs_stage *settings = &trial.stages[stage - 1];
        rig_set_joint(settings->is_joint);
        merge_expire(&merge, settings->horizon_ms);
        merge.horizon_ms = merge.node_horizon_ms = settings->horizon_ms;
        merge.anchor = settings->is_live ? 0 : stage;
        merge.self = settings->is_live ? hash64_of(text("n0")) : 0;
        merge.now_ms = settings->time_ms;
        rig_show_own();
        merge_stage(stage);
        check_values(stage);
    }
    for (uint32_t i = 0; i < map.n; i++) {
        const struct wire_state_entry *entry = &map.rows[i]->entry;
        if (map.rows[i]->key.data[0] != RANGE_VALUE || entry->kind.data[0] == 'o')
            continue;
        entry_key_set(&shown, map.rows[i]->key);
        entry_key_number(&shown, entry->stamp);
        entry_key_number(&shown, entry_newest_stamp(entry));
        entry_key_add(&shown, entry->actor.size > 0 ? entry->actor : entry->carrier);
        digest = entry_leaf(entry_key_span(&shown), hash_span(&digest));
    }
    return digest;
}

static void run_seed(uint64_t seed)
{
    struct rng *rng = &trial.rng;
    struct obs_stage stage = {.validators = 15, .time_ms = DRAW_BEGIN_MS + 2 * DRAW_STEP_MS};

    slicing = *rng = (struct rng){trial.seed = seed};
    trial.n_stages = 1 + rng_below(rng, STAGES_MAX);
    trial.has_horizon = rng_chance(rng, 400);
    trial.n_copies = 0;
    trial.is_always_joint = seed % 6 == 0;
    for (uint32_t i = 0; i < trial.n_stages; i++) {
        stage.time_ms += (uint64_t)DRAW_STEP_MS * rng_between(rng, 1, 4);
        stage.is_live = i + 1 == trial.n_stages;
        stage.is_joint = trial.is_always_joint || (seed % 3 == 0 && rng_chance(rng, 500));
        trial.stages[i] = stage;
        if (trial.has_horizon)
            stage.horizon_ms = stage.node_horizon_ms = stage.time_ms - 2 * DRAW_STEP_MS;
    }
    for (uint64_t n = rng_between(rng, 3, 20); n > 0; n--)
        draw_copies(rng);
    if (trial.has_horizon)
        endorse_all();
    const struct hash first = play();
    for (uint32_t i = 0; i < trial.n_copies; i++)
        trial.copies[i].progress = (struct merge_progress){.index = 0};
    const struct hash second = play();
    DEMAND(hash_eq(&first, &second));
    obs_model_free(&trial.model);
}

START_TEST(values_are_those_of_the_model)
{
    const char *wanted = getenv("MERGE_SEEDS");
    const uint64_t n = wanted != nullptr ? strtoull(wanted, nullptr, 10) : 1500;

    for (uint64_t seed = 1; seed <= n; seed++)
        run_seed(seed);
}
END_TEST

UNIT_MAIN("merge_laws", nullptr, map_clear, { tcase_add_test(tc, values_are_those_of_the_model); })
