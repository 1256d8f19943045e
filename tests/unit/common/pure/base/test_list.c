/* Two lists against two arrays. */
#include "common/pure/base/list.h"

#include <string.h>

#include "tests/sim/world/rng.h"
#include "tests/support/unit.h"

constexpr unsigned N = 12;

static struct item {
    uint64_t filler; /* so that the link is not at the item's address */
    struct list_link link;
} items[N];
static struct list lists[2];
static struct model {
    struct item *at[N];
    size_t n;
} models[2];

static void model_remove(const struct item *item)
{
    for (struct model *model = models; model < models + 2; model++) {
        size_t n_kept = 0;
        for (size_t i = 0; i < model->n; i++)
            if (model->at[i] != item)
                model->at[n_kept++] = model->at[i];
        model->n = n_kept;
    }
}

static void model_insert(struct model *model, struct item *item, bool is_first)
{
    model_remove(item);
    if (is_first)
        memmove(&model->at[1], &model->at[0], model->n * sizeof(struct item *));
    model->at[is_first ? 0 : model->n] = item;
    model->n++;
}

static bool agrees(const struct list *list, const struct model *model)
{
    const struct list_link *link = list->first, *previous = nullptr;

    for (size_t i = 0; i < model->n; i++, previous = link, link = link->next)
        if (link != &model->at[i]->link || link->previous != previous || link->list != list)
            return false;
    return link == nullptr && list->last == previous;
}

static void change(struct rng *rng)
{
    const uint64_t to = rng_below(rng, 2), kind = rng_below(rng, 20);
    struct item *item = &items[rng_below(rng, N)];

    if (kind < 10) {
        (kind < 5 ? list_prepend : list_append)(&lists[to], &item->link);
        model_insert(&models[to], item, kind < 5);
    } else if (kind < 15) {
        list_remove(&item->link);
        model_remove(item);
        ck_assert_ptr_null(item->link.list);
    } else if (kind < 19) {
        item = OWNER_OF(list_take(&lists[to]), struct item, link);
        ck_assert_ptr_eq(item, models[to].n > 0 ? models[to].at[0] : nullptr);
        ck_assert(item == nullptr || item->link.list == nullptr);
        model_remove(item);
    } else {
        list_append_all(&lists[to], &lists[1 - to]);
        while (models[1 - to].n > 0)
            model_insert(&models[to], models[1 - to].at[0], false);
    }
}

START_TEST(lists_keep_the_order_of_arrays)
{
    struct rng rng = {1};

    for (uint32_t step = 0; step < 10000; step++) {
        change(&rng);
        ck_assert(agrees(&lists[0], &models[0]) && agrees(&lists[1], &models[1]));
    }
}
END_TEST

UNIT_MAIN("list", nullptr, nullptr, { tcase_add_test(tc, lists_keep_the_order_of_arrays); })
