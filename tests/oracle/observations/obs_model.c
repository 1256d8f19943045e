/* The model of observations: which items are live, and what each rule makes of those. */
#include "tests/oracle/observations/obs_model.h"

#include "common/pure/base/must.h"

#include <stdlib.h>

constexpr unsigned REPORT_MAY_LEAD_MS = 10000;
constexpr unsigned RECORD_MAY_LEAD_MS = 500;
constexpr unsigned OWN_COPY_SHOWN_MS = 10000;
#define NEVER UINT32_MAX

/* ---- keeping items ---- */

static void *resized(void *memory, size_t size)
{
    void *result = realloc(memory, size + 1);

    MUST(result != nullptr);
    return result;
}

static void own(struct span *span)
{
    void *copy = resized(nullptr, span->size);

    span->data = span->size > 0 ? memcpy(copy, span->data, span->size) : copy;
}

static void disown(struct span *span)
{
    void *copy;

    memcpy(&copy, &span->data, sizeof(copy));
    free(copy);
}

static void each_span(struct obs_item *item, void (*visit)(struct span *))
{
    visit(&item->name.space);
    visit(&item->name.id);
    visit(&item->name.kind);
    visit(&item->value);
    visit(&item->instance);
}

/* Doubles an array whenever its length is a power of two. */
static void *with_room(void *array, size_t n, size_t size)
{
    return (n & (n - 1)) == 0 ? resized(array, (2 * n + 1) * size) : array;
}

void obs_model_add(struct obs_model *model, const struct obs_item *item)
{
    struct obs_item copy = *item;

    each_span(&copy, own);
    copy.place = copy.place != 0 ? copy.place : copy.stamp;
    model->items = with_room(model->items, model->n_items, sizeof(copy));
    model->items[model->n_items++] = copy;
}

void obs_model_claim(struct obs_model *model, const struct obs_claim *claim)
{
    struct obs_claim copy = *claim;

    own(&copy.space);
    model->claims = with_room(model->claims, model->n_claims, sizeof(copy));
    model->claims[model->n_claims++] = copy;
}

void obs_model_free(struct obs_model *model)
{
    for (uint32_t i = 0; i < model->n_items; i++)
        each_span(&model->items[i], disown);
    for (uint32_t i = 0; i < model->n_claims; i++)
        disown(&model->claims[i].space);
    free(model->items);
    free(model->claims);
    *model = (struct obs_model){0};
}

void obs_value_free(struct obs_value *value)
{
    free(value->parts);
    *value = (struct obs_value){0};
}

/* ---- names ---- */

static bool begins(struct span kind, const char *text)
{
    return kind.size >= strlen(text) && memcmp(kind.data, text, strlen(text)) == 0;
}

static bool is(struct span kind, const char *text)
{
    return span_eq(kind, span_of(text, strlen(text)));
}

enum obs_rule obs_rule_of(struct span kind)
{
    if (begins(kind, "set:") || is(kind, "EvidencePublished") || is(kind, "SessionCrashDetected"))
        return OBS_SET;
    if (begins(kind, "counter:"))
        return OBS_COUNTER;
    return begins(kind, "once:") ? OBS_ONCE : OBS_LAST;
}

bool obs_name_eq(struct obs_name a, struct obs_name b)
{
    return span_eq(a.id, b.id) && span_eq(a.kind, b.kind) && span_eq(a.space, b.space);
}

/* ---- which items are live ---- */

struct question {
    const struct obs_model *model;
    const struct obs_stage *stages;
    uint32_t n_stages;
    uint32_t first_remembered; /* the claims of earlier stages are left out */
    bool was_ever_joint;
};

static const struct obs_stage *stage_at(const struct question *q, uint32_t number)
{
    return &q->stages[number - 1];
}

static uint64_t bit(uint32_t node)
{
    return UINT64_C(1) << node;
}

static uint64_t stamp_ms(const struct obs_item *item)
{
    return item->stamp >> 16;
}

/* While the validators change, both sets are believed, and f is that of the smaller one. */
static uint64_t earlier_validators(const struct question *q, uint32_t number)
{
    if (number == 1 && q->model->founders != 0)
        return q->model->founders;
    return stage_at(q, number > 1 ? number - 1 : 1)->validators;
}

/* The carrier's bit, if it was a validator when its record arrived. */
static uint64_t witness(const struct question *q, uint32_t number, uint32_t carrier)
{
    return bit(carrier) & (stage_at(q, number)->validators | earlier_validators(q, number));
}

static bool include_an_honest_one(const struct question *q, uint32_t number, uint64_t witnesses)
{
    const int n_now = __builtin_popcountll(stage_at(q, number)->validators),
              n_before = __builtin_popcountll(earlier_validators(q, number));

    return __builtin_popcountll(witnesses) > ((n_now < n_before ? n_now : n_before) - 1) / 3;
}

/* A live state has everything that the anchors before it lack. */
static uint32_t stage_of(const struct question *q, uint32_t anchor)
{
    if (anchor != OBS_UNANCHORED && anchor <= q->n_stages)
        return anchor;
    return stage_at(q, q->n_stages)->is_live ? q->n_stages : NEVER;
}

static bool is_beyond_horizon(const struct obs_item *item, const struct obs_stage *stage)
{
    return stamp_ms(item) < (item->is_record ? stage->node_horizon_ms : stage->horizon_ms);
}

static uint32_t arrival(const struct question *q, const struct obs_item *item)
{
    const uint32_t number = stage_of(q, item->anchor);

    return number == NEVER || is_beyond_horizon(item, stage_at(q, number)) ? NEVER : number;
}

static bool is_copy_of(const struct obs_item *a, const struct obs_item *b)
{
    return hash_eq(&a->source, &b->source) && obs_name_eq(a->name, b->name);
}

/* A signed item needs witnesses once a copy of it has arrived while the namespace was joint. */
static bool needs_witnesses(const struct question *q, const struct obs_item *item)
{
    const uint32_t number = arrival(q, item);

    if (!q->was_ever_joint || number == NEVER || key_is_zero(&item->key))
        return false;
    for (const struct obs_item *copy = q->model->items; copy < q->model->items + q->model->n_items;
         copy++)
        if (is_copy_of(copy, item) && arrival(q, copy) <= number &&
            stage_at(q, arrival(q, copy))->is_joint)
            return true;
    return false;
}

/* Have f + 1 validators carried the item with this copy's claim when the copy's stage ends? */
static bool has_witnesses(const struct question *q, const struct obs_item *item)
{
    const uint32_t number = arrival(q, item);
    uint64_t witnesses = 0;

    for (const struct obs_item *copy = q->model->items; copy < q->model->items + q->model->n_items;
         copy++)
        if (is_copy_of(copy, item) && arrival(q, copy) <= number && needs_witnesses(q, copy) &&
            key_eq(&copy->claimed, &item->claimed) && hash_eq(&copy->accounts, &item->accounts))
            witnesses |= witness(q, number, copy->carrier);
    return include_an_honest_one(q, number, witnesses);
}

/* A node shows its own copy until an anchor finds it overdue, or the horizon passes it. */
static bool is_shown_as_own(const struct question *q, const struct obs_item *item)
{
    const struct obs_stage *last = stage_at(q, q->n_stages);

    for (uint32_t number = arrival(q, item); number < q->n_stages; number++)
        if (stage_at(q, number)->time_ms >= stamp_ms(item) + OWN_COPY_SHOWN_MS)
            return false;
    return last->is_live && item->carrier == last->self && !is_beyond_horizon(item, last);
}

static struct obs_live witnessed_entry_of(const struct question *q, const struct obs_item *item)
{
    const uint32_t unconfirmed = is_shown_as_own(q, item) ? q->n_stages : NEVER;

    return (struct obs_live){item, has_witnesses(q, item) ? arrival(q, item) : unconfirmed,
                             item->claimed, true};
}

/* Without witnesses, a joint namespace takes only what a node says about itself. */
static bool is_refused(const struct question *q, const struct obs_item *item, uint32_t number)
{
    return number <= q->n_stages && stage_at(q, number)->is_joint &&
           !(key_is_zero(&item->key) && item->is_below_node);
}

/* A removal takes effect once f + 1 validators have carried it or a later one of the same target.
 * It stays in effect if they leave afterwards. */
static bool takes_effect(const struct question *q, const struct obs_item *removal)
{
    if (needs_witnesses(q, removal))
        return has_witnesses(q, removal);
    for (uint32_t number = arrival(q, removal); number <= q->n_stages; number++) {
        uint64_t witnesses = 0;
        if (is_beyond_horizon(removal, stage_at(q, number)))
            return false;
        for (uint32_t i = 0; i < q->model->n_items; i++) {
            const struct obs_item *other = &q->model->items[i];
            if (other->op == OBS_REMOVE && other->stamp >= removal->stamp &&
                obs_name_eq(other->name, removal->name) && span_eq(other->value, removal->value) &&
                arrival(q, other) <= number && !needs_witnesses(q, other))
                witnesses |= witness(q, arrival(q, other), other->carrier);
        }
        if (include_an_honest_one(q, number, witnesses))
            return true;
    }
    return false;
}

static bool is_aimed_at(const struct obs_item *removal, struct obs_name name)
{
    return span_eq(removal->name.id, name.id) && span_eq(removal->name.space, name.space) &&
           (removal->name.kind.size == 0 || span_eq(removal->name.kind, name.kind));
}

static void strike_out(struct obs_value *value, const struct obs_item *removal)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < value->n_parts; i++) {
        const struct obs_item *item = value->parts[i].item;
        if (item->stamp > removal->stamp ||
            (removal->value.size > 0 && !span_eq(removal->value, item->value)))
            value->parts[n++] = value->parts[i];
    }
    value->n_parts = n;
}

static uint64_t claimants(const struct question *q, const struct obs_claim *claim, uint32_t number)
{
    uint64_t nodes = 0;

    for (uint32_t i = 0; i < q->model->n_claims; i++) {
        const struct obs_claim *other = &q->model->claims[i];
        if (key_eq(&other->key, &claim->key) && key_eq(&other->origin, &claim->origin) &&
            hash_eq(&other->accounts, &claim->accounts) && span_eq(other->space, claim->space) &&
            stage_of(q, other->anchor) >= q->first_remembered &&
            stage_of(q, other->anchor) <= number)
            nodes |= witness(q, stage_of(q, other->anchor), other->carrier);
    }
    return nodes;
}

/* The first stage that knows the origin of the item's key. */
static uint32_t attribution(const struct question *q, const struct obs_item *item,
                            struct key *ret_origin)
{
    for (uint32_t number = q->first_remembered; number <= q->n_stages; number++) {
        const struct obs_stage *stage = stage_at(q, number);
        const struct obs_claim *believed = nullptr;
        for (uint32_t i = 0; i < q->model->n_claims; i++) {
            const struct obs_claim *claim = &q->model->claims[i];
            if (!key_eq(&claim->key, &item->key) || !span_eq(claim->space, item->name.space))
                continue;
            const uint64_t nodes = claimants(q, claim, number);
            if (include_an_honest_one(q, number, nodes)) {
                believed = claim;
                break;
            }
            if (stage->is_live && (nodes & bit(stage->self)) != 0)
                believed = claim;
        }
        if (believed != nullptr) {
            *ret_origin = believed->origin;
            return number;
        }
    }
    return NEVER;
}

static bool needs_origin(const struct obs_item *item)
{
    return obs_rule_of(item->name.kind) == OBS_COUNTER && !key_is_zero(&item->key) &&
           (item->op == OBS_PUT || item->has_request_id);
}

/* A write waits for its time, and for its origin if that matters, but not beyond the horizon. */
static struct obs_live entry_of(const struct question *q, const struct obs_item *item)
{
    const uint64_t lead_ms = item->is_record ? RECORD_MAY_LEAD_MS : REPORT_MAY_LEAD_MS;
    struct obs_live live = {item, arrival(q, item), item->origin, false};

    if (needs_witnesses(q, item))
        return witnessed_entry_of(q, item);
    while (live.stage <= q->n_stages && !is_refused(q, item, live.stage) &&
           stamp_ms(item) > stage_at(q, live.stage)->time_ms + lead_ms)
        live.stage++;
    if (is_refused(q, item, live.stage))
        live.stage = NEVER;
    if (needs_origin(item) && key_is_zero(&item->origin)) {
        const uint32_t known = attribution(q, item, &live.origin);
        if (known > live.stage)
            live.stage =
                known == NEVER || is_beyond_horizon(item, stage_at(q, known)) ? NEVER : known;
    }
    return live;
}

/* The manual lets nodes forget claims at the horizon. A later item then waits for new ones. */
static bool may_have_waited(const struct question *q, const struct obs_live *live)
{
    struct question forgetful = *q;

    forgetful.first_remembered = arrival(q, live->item);
    return needs_origin(live->item) &&
           stage_at(q, live->stage)->horizon_ms > q->stages[0].time_ms &&
           entry_of(&forgetful, live->item).stage > q->n_stages;
}

/* The manual lets a node keep to its own claim until an anchor has decided against it. */
static bool is_disputed(const struct question *q, const struct obs_live *live)
{
    const struct obs_stage *last = stage_at(q, q->n_stages);
    struct key origin;

    if (!last->is_live || live->is_witnessed || !needs_origin(live->item) ||
        attribution(q, live->item, &origin) != q->n_stages)
        return false;
    for (const struct obs_claim *own = q->model->claims;
         own < q->model->claims + q->model->n_claims; own++)
        if (own->carrier == last->self && key_eq(&own->key, &live->item->key) &&
            !key_eq(&own->origin, &origin))
            return true;
    return false;
}

static void collect_live(const struct question *q, struct obs_name name, struct obs_value *value)
{
    for (uint32_t i = 0; i < q->model->n_items; i++) {
        const struct obs_item *item = &q->model->items[i];
        if (item->op == OBS_REMOVE || !obs_name_eq(item->name, name))
            continue;
        value->parts = with_room(value->parts, value->n_parts, sizeof(*value->parts));
        value->parts[value->n_parts] = entry_of(q, item);
        value->n_parts += value->parts[value->n_parts].stage <= q->n_stages;
    }
    for (uint32_t i = 0; i < q->model->n_items && value->n_parts > 0; i++) {
        const struct obs_item *item = &q->model->items[i];
        if (item->op == OBS_REMOVE && is_aimed_at(item, name) && takes_effect(q, item))
            strike_out(value, item);
    }
}

/* ---- the rules: of items that compete, the one that comes first in the rule's order stays ---- */

static int or_else(int order, int tie_break)
{
    return order != 0 ? order : tie_break;
}

static int older_first(const struct obs_item *a, const struct obs_item *b)
{
    return or_else(u64_cmp(a->stamp, b->stamp), memcmp(a->source.b, b->source.b, 32));
}

static int counter_order(const struct obs_item *a, const struct obs_item *b)
{
    const int larger_first = or_else(u64_cmp(b->amount, a->amount), older_first(b, a));

    if (a->op == OBS_PUT || b->op == OBS_PUT)
        return or_else(u64_cmp(a->op, b->op), larger_first);
    return or_else(u64_cmp(a->stamp, b->stamp), or_else(u64_cmp(b->op, a->op), larger_first));
}

static int best_first(const void *left, const void *right)
{
    const struct obs_live *x = left, *y = right;
    const struct obs_item *a = x->item, *b = y->item;
    const int by_stage = u64_cmp(x->stage, y->stage);
    int order = 0;

    switch (obs_rule_of(a->name.kind)) {
    case OBS_LAST:
        order = or_else(u64_cmp(b->place, a->place), older_first(b, a));
        break;
    case OBS_SET:
        order = or_else(u64_cmp(b->has_file, a->has_file), older_first(a, b));
        break;
    case OBS_ONCE:
        order = or_else(by_stage, older_first(a, b));
        break;
    case OBS_COUNTER:
        order = counter_order(a, b);
        break;
    }
    return or_else(order, or_else(by_stage, u64_cmp(a->carrier, b->carrier)));
}

static bool are_one_total(const struct obs_live *a, const struct obs_live *b)
{
    return key_eq(&a->origin, &b->origin) &&
           (key_is_zero(&a->origin) ? a->item->carrier == b->item->carrier
                                    : span_eq(a->item->instance, b->item->instance));
}

static bool are_one_request(const struct obs_live *x, const struct obs_live *y)
{
    const struct obs_item *a = x->item, *b = y->item;

    return a->op != OBS_PUT && b->op != OBS_PUT && a->has_request_id && b->has_request_id &&
           a->request_id == b->request_id && a->index == b->index && key_eq(&x->origin, &y->origin);
}

/* A request id is remembered until the horizon has passed all its repeats. */
static bool is_repeat(const struct question *q, const struct obs_value *value,
                      const struct obs_live *first, const struct obs_live *later)
{
    bool is_remembered = are_one_request(first, later);

    for (uint32_t number = first->stage + 1; is_remembered && number <= later->stage; number++) {
        is_remembered = false;
        for (const struct obs_live *at = value->parts; at < value->parts + value->n_parts; at++)
            is_remembered |= are_one_request(at, first) && at->stage < number &&
                             !is_beyond_horizon(at->item, stage_at(q, number));
    }
    return is_remembered;
}

/* A client has signed one report with two keys. */
static bool is_signed_again(const struct obs_live *a, const struct obs_live *b)
{
    return a->is_witnessed && b->is_witnessed && !a->item->has_request_id &&
           a->item->index == b->item->index && hash_eq(&a->item->content, &b->item->content);
}

static bool displaces(const struct question *q, const struct obs_value *value,
                      const struct obs_live *better, const struct obs_live *worse)
{
    const struct obs_item *a = better->item, *b = worse->item;
    const enum obs_rule rule = obs_rule_of(a->name.kind);

    if (rule != OBS_COUNTER)
        return rule == OBS_LAST || span_eq(a->value, b->value);
    if (a->op == OBS_PUT || b->op == OBS_PUT)
        return a->op == b->op && are_one_total(better, worse);
    return hash_eq(&a->source, &b->source) || is_signed_again(better, worse) ||
           is_repeat(q, value, better, worse);
}

static void keep_the_best(const struct question *q, struct obs_value *value)
{
    struct obs_live *parts = value->parts, *kept = resized(nullptr, value->n_parts * sizeof(*kept));
    uint32_t n = 0;

    qsort(parts, value->n_parts, sizeof(*parts), best_first);
    for (uint32_t worse = 0; worse < value->n_parts; worse++) {
        uint32_t better = 0;
        while (better < worse && !displaces(q, value, &parts[better], &parts[worse]))
            better++;
        if (better == worse)
            kept[n++] = parts[worse];
    }
    free(parts);
    value->parts = kept;
    value->n_parts = n;
}

static uint64_t capped_sum(uint64_t a, uint64_t b)
{
    return a + b < INT64_MAX ? a + b : INT64_MAX;
}

static void add_up(struct obs_value *value)
{
    for (uint32_t i = 0; i < value->n_parts; i++) {
        const struct obs_item *item = value->parts[i].item;
        uint64_t *sum = item->op == OBS_PUT   ? &value->totals
                        : item->op == OBS_ADD ? &value->increases
                                              : &value->decreases;
        *sum = capped_sum(*sum, item->amount);
    }
    value->count = (int64_t)capped_sum(value->increases, value->totals) - (int64_t)value->decreases;
}

struct obs_value obs_model_value(const struct obs_model *model, const struct obs_stage *stages,
                                 uint32_t n_stages, struct obs_name name)
{
    struct question q = {model, stages, n_stages, 1, false};
    struct obs_value value = {.rule = obs_rule_of(name.kind)};

    MUST(n_stages > 0);
    for (uint32_t i = 0; i < n_stages; i++)
        q.was_ever_joint |= stages[i].is_joint;
    collect_live(&q, name, &value);
    value.exists = value.n_parts > 0;
    if (!value.exists)
        return value;
    for (uint32_t i = 0; i < value.n_parts; i++)
        value.is_open |= may_have_waited(&q, &value.parts[i]) || is_disputed(&q, &value.parts[i]);
    keep_the_best(&q, &value);
    value.is_final = value.rule == OBS_ONCE && !stage_at(&q, value.parts[0].stage)->is_live;
    if (value.rule == OBS_COUNTER)
        add_up(&value);
    return value;
}
