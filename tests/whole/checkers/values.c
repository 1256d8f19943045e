/* Both sides of a comparison are reduced to facts: a JSON object for each kind of an id, in which
 * sets have no order. */
#include "tests/whole/checkers/values.h"

#include <inttypes.h>

#include "common/platform/json/msgpack_json.h"
#include "common/platform/os/mem.h"
#include "tests/whole/checkers/history.h"

#define ANY_JSON (JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS)

/* The model's input for one view. */
struct scene {
    struct state_view view;
    uint64_t number;
    struct obs_stage stages[ANCHORS_MAX];
    uint32_t n_stages;
    struct obs_model model;
};

static uint64_t time_of(const struct obs_item *item)
{
    return item->stamp >> 16;
}

static bool is_anchored(const struct scene *scene, const struct past_chunk *chunk)
{
    return chunk->anchor != OBS_UNANCHORED && chunk->anchor <= scene->view.anchor;
}

static bool has_chunk(const struct scene *scene, const struct past_chunk *chunk)
{
    return is_anchored(scene, chunk) || chunk->view == scene->number;
}

static bool is_under_rules_4(const struct scene *scene, const struct past_chunk *chunk)
{
    return is_anchored(scene, chunk) ? !past_feeds.anchors[chunk->anchor].is_sealed
                                     : history_model()->parameters.rules_version < 5;
}

static void gather_claims(struct scene *scene)
{
    struct obs_model *model = &scene->model;

    model->claims = mem_resize(model->claims, (past_feeds.claims.n + 1) * sizeof(*model->claims));
    model->n_claims = 0;
    EACH (past, past_feeds.claims) {
        struct obs_claim claim = past->is;
        bool is_new = has_chunk(scene, past->chunk) && !is_under_rules_4(scene, past->chunk);
        claim.anchor = past->chunk->anchor;
        for (const struct obs_claim *old = model->claims;
             is_new && old < model->claims + model->n_claims; old++)
            is_new = old->anchor != claim.anchor || old->carrier != claim.carrier ||
                     !key_eq(&old->key, &claim.key) || !key_eq(&old->origin, &claim.origin) ||
                     !hash_eq(&old->accounts, &claim.accounts);
        if (is_new)
            model->claims[model->n_claims++] = claim;
    }
}

/* The result is valid until the next call. */
static struct scene *set_scene(const struct state_view *view)
{
    static struct scene scene;

    scene.view = *view;
    scene.number++;
    scene.model.founders = (UINT64_C(1) << run.genesis->n_validators) - 1;
    scene.n_stages = view->anchor + (view->site != nullptr);
    for (uint32_t i = 0; i < scene.n_stages; i++) {
        const struct past_anchor *before = &past_feeds.anchors[i], *own = before + 1;
        scene.stages[i] = (struct obs_stage){own->validators,
                                             own->time_ms,
                                             before->horizon_ms,
                                             before->node_horizon_ms,
                                             .is_live = i == view->anchor,
                                             .is_joint = before->is_joint};
    }
    if (view->site != nullptr) {
        struct obs_stage *live = &scene.stages[view->anchor];
        live->validators = view->validators;
        live->time_ms = true_wall_ms() + (uint64_t)(view->site->host->wall_error_us / 1000);
        live->self = (uint32_t)(view->site - run.sites);
        EACH_ROW (feed, view->tables->of[T_FEED])
            for (struct past_chunk *chunk = past_chunk_at((*feed)->at[FEED_ROOT]); chunk != nullptr;
                 chunk = chunk->parent)
                chunk->view = scene.number;
    }
    gather_claims(&scene);
    return &scene;
}

/* False: the rules 4 have merged a request id, or something that a removal might uncover. The
 * result then depends on the order, and the model cannot tell it. */
static bool gather_items(struct scene *scene, const struct past_id *past)
{
    struct obs_model *model = &scene->model;
    uint64_t first_removal = UINT64_MAX, last_old = 0;

    model->items = mem_resize(model->items, past->items.n * sizeof(*model->items));
    model->n_items = 0;
    EACH (copy, past->items) {
        if (!has_chunk(scene, copy->chunk))
            continue;
        struct obs_item *item = &model->items[model->n_items++];
        *item = copy->is;
        item->anchor = copy->chunk->anchor;
        if (item->op == OBS_REMOVE)
            first_removal = least(first_removal, item->stamp);
        if (is_under_rules_4(scene, copy->chunk)) {
            item->origin = item->key;
            last_old = most(last_old, item->has_request_id ? UINT64_MAX : item->stamp);
        }
    }
    return last_old < first_removal;
}

/* ---- facts ---- */

static void add_member(json_t *facts, const json_t *value)
{
    char *text = json_dumps(value, ANY_JSON);
    char *name = mem_printf("has %s", text);

    (void)json_object_set_new(facts, name, json_integer((json_int_t)number_at(facts, name) + 1));
    free(name);
    free(text);
}

static struct phrase author_of(const struct obs_item *item)
{
    return key_is_zero(&item->key) ? phrase("%s", run.sites[item->carrier].host->name)
                                   : hex_of(&item->key, sizeof(item->key));
}

/* Only a live state tells the defects of `once:`, and whether it is final. */
static json_t *facts_of_model(const struct obs_value *value, bool is_live)
{
    const struct obs_item *first = value->parts[0].item;

    if (value->rule == OBS_COUNTER)
        return json_pack("{s:I}", "value", (json_int_t)value->count);
    json_t *facts =
        value->rule == OBS_SET
            ? json_object()
            : json_pack("{s:o, s:s, s:I}", "value", json_of_msgpack(first->value), "author",
                        author_of(first).text, "time_ms", (json_int_t)time_of(first));
    if (value->rule == OBS_ONCE && is_live)
        (void)json_object_set_new(facts, "provisional", json_boolean(!value->is_final));
    for (uint32_t i = value->rule != OBS_SET;
         i < value->n_parts && (is_live || value->rule == OBS_SET); i++) {
        json_t *member = json_of_msgpack(value->parts[i].item->value);
        add_member(facts, member);
        json_decref(member);
    }
    return facts;
}

static json_t *member_named(json_t *object, const char *name)
{
    if (json_object_get(object, name) == nullptr)
        (void)json_object_set_new(object, name, json_object());
    return json_object_get(object, name);
}

/* Adds a value of a list, or else one entry of a proof. */
static void add_shown(json_t *kinds, const json_t *shown, bool is_live)
{
    static const char *const copied[] = {"value", "author", "time_ms", "provisional"};
    const enum obs_rule rule = obs_rule_of(span_of_text(text_at(shown, "kind")));
    const json_t *value = json_object_get(shown, "value"),
                 *defects = json_object_get(shown, "defects");
    json_t *facts = member_named(kinds, text_at(shown, "kind"));

    (void)json_object_set(facts, "sole adder", json_object_get(shown, "sole adder"));
    if (rule == OBS_COUNTER)
        (void)json_object_set_new(
            facts, "value",
            json_integer((json_int_t)(number_at(facts, "value") + number_at(shown, "value"))));
    for (size_t i = 0; rule == OBS_SET && i < (is_live ? json_array_size(value) : 1); i++)
        add_member(facts, is_live ? json_array_get(value, i) : value);
    for (size_t i = 0; (rule == OBS_LAST || rule == OBS_ONCE) && i < N_ELEMENTS(copied); i++)
        (void)json_object_set(facts, copied[i], json_object_get(shown, copied[i]));
    for (size_t i = 0; i < json_array_size(defects); i++)
        add_member(facts, json_object_get(json_array_get(defects, i), "value"));
}

/* ---- comparing ---- */

static void trace_items(const struct obs_model *model, struct span kind)
{
    static const char *const ops[] = {"put", "add", "remove", "subtract"};

    for (const struct obs_item *item = model->items; item < model->items + model->n_items; item++)
        if (item->name.kind.size == 0 || span_eq(item->name.kind, kind))
            trace("  %s %.*s %s at %" PRIu64 ".%u by %.8s/%.*s, request %04x.%u, on n%u, anchor %u",
                  ops[item->op], SPAN_ARGS(item->name.kind),
                  hex_of(item->value.data, least(item->value.size, 12)).text, time_of(item),
                  (unsigned)(uint16_t)item->stamp, author_of(item).text, SPAN_ARGS(item->instance),
                  (unsigned)(uint16_t)item->request_id * item->has_request_id, item->index,
                  item->carrier + 1, item->anchor);
}

static bool has_added_all(const struct obs_value *value, const char *author)
{
    for (uint32_t i = 0; i < value->n_parts; i++)
        if (value->parts[i].item->op == OBS_ADD &&
            strcmp(author_of(value->parts[i].item).text, author) != 0)
            return false;
    return true;
}

static bool is_only_from_liar(const struct obs_model *model, const struct obs_item *item)
{
    for (const struct obs_item *copy = model->items; copy < model->items + model->n_items; copy++)
        if (hash_eq(&copy->source, &item->source) && !run.sites[copy->carrier].has_lied)
            return false;
    return true;
}

/* For the scripts: says what makes this value a telling one to compare. */
static void note_situations(const struct scene *scene, const struct obs_value *value,
                            struct span kind)
{
    const struct obs_model *model = &scene->model;
    const struct obs_item *first = value->parts[0].item;
    const struct site *site = scene->view.site;
    bool is_uncovered = false, has_later = false;

    for (const struct obs_item *item = model->items; item < model->items + model->n_items; item++) {
        if (item->name.kind.size > 0 && !span_eq(item->name.kind, kind))
            continue;
        const bool is_lone = is_only_from_liar(model, item);
        has_later |= item->op == OBS_PUT && item->stamp > first->stamp;
        is_uncovered |= item->op == OBS_PUT && item->stamp < first->stamp;
        situation("a value outlasts a liar's removal",
                  is_lone && item->op == OBS_REMOVE && item->stamp > first->stamp);
        situation("a value ignores a liar's write without a key",
                  is_lone && run.observing.is_joint && item->op != OBS_REMOVE &&
                      key_is_zero(&item->key) && !item->is_below_node);
    }
    situation("a removal has uncovered the first of several losers",
              value->rule == OBS_ONCE && is_uncovered && has_later);
    for (uint32_t i = 0; i < value->n_parts; i++) {
        const struct obs_item *item = value->parts[i].item;
        situation("a node shows its own record before an anchor has it",
                  item->is_record && item->anchor == OBS_UNANCHORED &&
                      site == &run.sites[item->carrier]);
        if (value->rule != OBS_COUNTER)
            continue;
        situation("an anchor has a sum of several keys",
                  site == nullptr && !key_eq(&item->key, &first->key));
        for (const struct obs_claim *claim = model->claims; claim < model->claims + model->n_claims;
             claim++)
            if (key_eq(&claim->key, &item->key) && !key_eq(&claim->origin, &claim->key))
                situation(run.sites[claim->carrier].has_lied
                              ? "a liar claims another origin for a key that counts"
                              : "a counter has the total of a rotated key",
                          item->op == OBS_PUT);
    }
}

static const char *compare_kind(const struct scene *scene, const char *id, const char *kind,
                                const json_t *shown)
{
    const struct obs_name name = {span_of_text(run.observing.space), span_of_text(id),
                                  span_of_text(kind)};
    struct obs_value value = obs_model_value(&scene->model, scene->stages, scene->n_stages, name);
    json_t *due =
        value.exists ? facts_of_model(&value, scene->view.site != nullptr) : json_object();
    const char *difference = nullptr;

    if (has_added_all(&value, text_at(shown, "sole adder")))
        (void)json_object_set(due, "sole adder", json_object_get(shown, "sole adder"));
    if (has_prefix(id, SHARED_PREFIX))
        trace_count("shared value", value.is_open                 ? "open"
                                    : scene->view.site != nullptr ? "compared live"
                                                                  : "compared in an anchor");
    if (value.exists && !value.is_open && run.script->is_given)
        note_situations(scene, &value, name.kind);
    if (!value.is_open && !json_equal(shown, due)) {
        trace_items(&scene->model, name.kind);
        difference = mem_printf("%s of %s is %.300s, and in the model %.300s", kind, id,
                                json_dumps(shown, ANY_JSON), json_dumps(due, ANY_JSON));
    }
    json_decref(due);
    obs_value_free(&value);
    return difference;
}

static const char *compare_id(struct scene *scene, const char *id, json_t *kinds)
{
    const struct past_id *past = past_id_of(id);
    const char *difference = nullptr;

    if (past == nullptr)
        return mem_printf("nobody has written %s", id);
    if (!gather_items(scene, past)) {
        trace_count("shared value", "left to the rules 4");
        return nullptr;
    }
    EACH (copy, past->items) {
        char kind[ID_BYTES_MAX + 1];
        if (span_to_text(copy->is.name.kind, kind, sizeof(kind)) &&
            (scene->view.kind == nullptr || strcmp(kind, scene->view.kind) == 0))
            (void)member_named(kinds, kind);
    }
    for (void *at = json_object_iter(kinds); at != nullptr && difference == nullptr;
         at = json_object_iter_next(kinds, at))
        difference = compare_kind(scene, id, json_object_iter_key(at), json_object_iter_value(at));
    return difference;
}

static const char *compare_ids(const struct state_view *view, json_t *ids, const json_t *shown)
{
    struct scene *scene = set_scene(view);
    const char *difference = nullptr;

    for (size_t i = 0; i < json_array_size(shown); i++) {
        const json_t *one = json_array_get(shown, i);
        add_shown(member_named(ids, text_at(one, "id")), one, view->site != nullptr);
    }
    for (void *at = json_object_iter(ids); at != nullptr && difference == nullptr;
         at = json_object_iter_next(ids, at))
        difference = compare_id(scene, json_object_iter_key(at), json_object_iter_value(at));
    json_decref(ids);
    return difference;
}

const char *compare_values(const struct state_view *view, const char *prefix, const json_t *values)
{
    json_t *ids = json_object();

    EACH (past, past_feeds.ids)
        if (has_prefix(past->id, prefix))
            (void)member_named(ids, past->id);
    return compare_ids(view, ids, values);
}

void check_proven(uint64_t anchor_number, const char *id, const char *kind, const json_t *entries)
{
    const struct state_view view = {.anchor = past_anchor_of(anchor_number), .kind = kind};
    const char *difference = compare_ids(&view, json_pack("{s:{}}", id), entries);

    if (difference != nullptr)
        violation("true anchors", "by a proof from anchor %" PRIu64 ", %s", anchor_number,
                  difference);
}

/* ---- single writes ---- */

static bool is_shown_by(const struct obs_item *item, const json_t *shown)
{
    return time_of(item) == number_at(shown, "time_ms") &&
           span_eq(item->name.id, span_of_text(text_at(shown, "id"))) &&
           span_eq(item->name.kind, span_of_text(text_at(shown, "kind")));
}

void check_written(const json_t *value)
{
    const struct past_id *past = past_id_of(text_at(value, "id"));

    for (uint32_t i = 0; past != nullptr && i < past->items.n; i++)
        if (is_shown_by(&past->items.at[i].is, value))
            return;
    violation("true answers", "nobody has written %.300s", json_dumps(value, ANY_JSON));
}

static bool came_late(uint32_t anchor, const struct past_id *past, const struct obs_item *item)
{
    EACH (copy, past->items) {
        const uint32_t own = copy->chunk->anchor;
        if (hash_eq(&copy->is.source, &item->source) &&
            (own == OBS_UNANCHORED || own > anchor ||
             time_of(item) >= past_feeds.anchors[own - 1].node_horizon_ms))
            return false;
    }
    return true;
}

/* An anchor has this copy of a signed item in a joint namespace, and too few nodes have another. */
static bool lacks_witnesses(const struct past_id *past, const struct past_item *item)
{
    const uint32_t anchor = item->chunk->anchor;
    uint64_t carriers = 0;

    if (anchor == OBS_UNANCHORED || !past_feeds.anchors[anchor - 1].is_joint ||
        key_is_zero(&item->is.key))
        return false;
    EACH (copy, past->items)
        if (hash_eq(&copy->is.source, &item->is.source))
            carriers |= UINT64_C(1) << copy->is.carrier;
    return (uint32_t)__builtin_popcountll(carriers) <= (run.genesis->n_validators - 1) / 3;
}

static bool deserves_endorsement(const struct past_item *copy)
{
    return run.observing.quota == 0 && run.observing.horizon_s > 3600 && !copy->is_beside_once &&
           copy->is.request_id != FORGED_WRITER && past_expiring(&copy->is.key) == nullptr &&
           model_actor(history_model(), &copy->is.key) != nullptr;
}

const char *find_unendorsed(void)
{
    EACH (past, past_feeds.ids)
        EACH (copy, past->items)
            if (has_prefix(past->id, SHARED_PREFIX) && lacks_witnesses(past, copy) &&
                deserves_endorsement(copy))
                return past->id;
    return nullptr;
}

static bool has_waited_enough(uint32_t anchor, const struct past_item *copy)
{
    return time_of(&copy->is) + 10000 <= past_feeds.anchors[anchor].time_ms;
}

bool shows_unconfirmed(const struct site *site)
{
    const uint64_t horizon_ms = past_feeds.anchors[past_feeds.n_anchors].horizon_ms;

    EACH (past, past_feeds.ids)
        EACH (copy, past->items)
            if (has_prefix(past->id, SHARED_PREFIX) && copy->chunk->author == site &&
                time_of(&copy->is) >= horizon_ms && lacks_witnesses(past, copy) &&
                !has_waited_enough(past_feeds.n_anchors, copy))
                return true;
    return false;
}

static bool is_overdue(uint32_t anchor, const struct past_id *past, const struct past_item *copy)
{
    const bool is_it = copy->chunk->anchor <= anchor && lacks_witnesses(past, copy) &&
                       has_waited_enough(anchor, copy);

    if (is_it)
        trace_count("late write",
                    copy->is.request_id == FORGED_WRITER ? "forged" : "never endorsed");
    return is_it;
}

/* Repeats of a request may share one line. */
void check_late(uint32_t anchor, const json_t *late)
{
    EACH (past, past_feeds.ids) {
        EACH (copy, past->items) {
            if (!has_prefix(past->id, SHARED_PREFIX) || copy->is.has_request_id ||
                !(came_late(anchor, past, &copy->is) || is_overdue(anchor, past, copy)))
                continue;
            size_t i = 0;
            while (i < json_array_size(late) && !is_shown_by(&copy->is, json_array_get(late, i)))
                i++;
            trace_count("late write", "listed");
            if (i == json_array_size(late))
                violation("no silent loss", "a late write to %s at %" PRIu64 " is not listed",
                          past->id, time_of(&copy->is));
        }
    }
}
