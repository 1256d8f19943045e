/* What a capability allows, who stands above it, and which one is charged. */
#include <stdio.h>
#include <stdlib.h>

#include "tests/oracle/model/attempt.h"

/* Returns what precedes the separator, and leaves in *text what follows it. */
static struct span cut(struct span *text, uint8_t separator)
{
    struct span head = span_of(text->data, 0);

    while (head.size < text->size && text->data[head.size] != separator)
        head.size++;
    const size_t n_used = smaller(head.size + 1, text->size);
    *text = span_of(text->data + n_used, text->size - n_used);
    return head;
}

static bool is_star(struct span half)
{
    return span_eq(half, span_of_text("*"));
}

static bool is_valid_half(struct span half)
{
    for (size_t i = 0; i < half.size; i++)
        if (strchr("abcdefghijklmnopqrstuvwxyz0123456789_", half.data[i]) == nullptr)
            return is_star(half);
    return half.size > 0;
}

static int compare_spans(const void *a, const void *b)
{
    return span_order(*(const struct span *)a, *(const struct span *)b);
}

struct span model_rights_text(const struct event_list *rights)
{
    static uint8_t text[EVENT_ENCODED_MAX];
    struct event_list sorted = *rights;
    size_t size = 0;

    qsort(sorted.items, sorted.n, sizeof(sorted.items[0]), compare_spans);
    for (uint32_t i = 0; i < sorted.n; i++) {
        struct span verb = sorted.items[i];
        if (!is_valid_half(cut(&verb, '/')) || !is_valid_half(verb))
            return NO_NAME;
        if (i > 0 && span_eq(sorted.items[i], sorted.items[i - 1]))
            continue;
        memcpy(text + size, sorted.items[i].data, sorted.items[i].size);
        size += sorted.items[i].size;
        text[size++] = ' ';
    }
    return model_copy(span_of(text, size - 1));
}

static bool covers_one(struct span rights, struct span wanted_verb)
{
    const struct span wanted_family = cut(&wanted_verb, '/');

    while (rights.size > 0) {
        struct span verb = cut(&rights, ' ');
        const struct span family = cut(&verb, '/');
        if ((is_star(family) || span_eq(family, wanted_family)) &&
            (is_star(verb) || span_eq(verb, wanted_verb)))
            return true;
    }
    return false;
}

bool model_rights_cover(struct span whole, struct span part)
{
    while (part.size > 0)
        if (!covers_one(whole, cut(&part, ' ')))
            return false;
    return true;
}

/* Each half comes from whichever of the two has no star there. */
static struct span combine(struct span verb_a, struct span verb_b)
{
    const struct span family_a = cut(&verb_a, '/'), family_b = cut(&verb_b, '/');
    char text[2 * ID_BYTES_MAX + 2];

    (void)snprintf(text, sizeof(text), "%.*s/%.*s",
                   SPAN_ARGS(is_star(family_a) ? family_b : family_a),
                   SPAN_ARGS(is_star(verb_a) ? verb_b : verb_a));
    return model_copy(span_of_text(text));
}

struct span model_common_rights(struct span a, struct span b)
{
    struct event_list common = {.n = 0};

    while (a.size > 0) {
        const struct span of_a = cut(&a, ' ');
        for (struct span rest = b; rest.size > 0;) {
            const struct span of_b = cut(&rest, ' '), both = combine(of_a, of_b);
            bool is_new = covers_one(of_b, both);
            for (uint32_t i = 0; i < common.n; i++)
                is_new &= !span_eq(common.items[i], both);
            if (is_new && common.n == EVENT_LIST_MAX)
                return NO_NAME;
            if (is_new)
                common.items[common.n++] = both;
        }
    }
    return common.n > 0 ? model_rights_text(&common) : NO_NAME;
}

bool model_rights_name(struct span rights, const char *right)
{
    while (rights.size > 0)
        if (span_eq(cut(&rights, ' '), span_of_text(right)))
            return true;
    return false;
}

bool model_allows(const struct model_capability *capability, struct model_need need)
{
    return capability->state == ROW_LIVE && capability->space == need.space &&
           key_eq(&capability->subject, &need.key) &&
           (need.name.size == 0 || span_begins(need.name, capability->prefix)) &&
           model_rights_cover(capability->rights, need.right);
}

bool model_may(const struct model *model, struct model_need need)
{
    EACH (capability, model->capabilities)
        if (model_allows(capability, need))
            return true;
    return false;
}

bool model_descends(const struct model *model, uint32_t capability, uint32_t ancestor)
{
    while (capability != ancestor && capability != MODEL_NONE)
        capability = model->capabilities.at[capability].parent;
    return capability != MODEL_NONE;
}

const struct model_capability *model_released_above(const struct model *model, uint32_t capability)
{
    for (; capability != MODEL_NONE; capability = model->capabilities.at[capability].parent)
        if (!key_is_zero(&model->capabilities.at[capability].releaser))
            return &model->capabilities.at[capability];
    return nullptr;
}

bool model_is_above(const struct model *model, const struct key *key, uint32_t capability)
{
    const struct model_capability *all = model->capabilities.at;

    for (uint32_t at = capability; at != MODEL_NONE; at = all[at].parent)
        if (all[at].state == ROW_LIVE && key_eq(&all[at].subject, key))
            return model_released_above(model, capability) == nullptr;
    return false;
}

/* The oldest one, unless a newer one comes from higher up in its chain of grants. */
uint32_t model_charge(const struct model *model, struct model_need need, model_test *test,
                      const void *context)
{
    const struct model_capability *all = model->capabilities.at;
    uint32_t chosen = MODEL_NONE;

    for (uint32_t i = 0; i < model->capabilities.n; i++) {
        if (!model_allows(&all[i], need) || (test != nullptr && !test(model, i, context)))
            continue;
        if (chosen == MODEL_NONE ||
            (all[i].depth < all[chosen].depth &&
             (all[i].depth == 0 || model_descends(model, chosen, all[i].parent))))
            chosen = i;
    }
    return chosen;
}
