#include "services/consensus/catchup/told_debts.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"

struct told_debt {
    struct debt_item item;
    uint32_t peer;
};

/* ---- telling ---- */

/* Debts within a factor of two are of one magnitude, 0 to 63. */
static uint32_t magnitude_of(const uint8_t *item)
{
    return 63u - (uint32_t)__builtin_clzll(debt_item_decode(item).owed_us | 1);
}

/* Without sorting, because this runs between two votes. */
size_t told_debts_pick(struct span items, uint8_t *ret_items)
{
    size_t n = items.size / DEBT_ITEM_BYTES, room = TOLD_DEBTS_MAX, size = 0, counts[64] = {0};
    uint32_t least = 63;

    for (size_t i = 0; i < n; i++)
        counts[magnitude_of(items.data + i * DEBT_ITEM_BYTES)]++;
    while (least > 0 && counts[least] <= room)
        room -= counts[least--];
    for (size_t i = 0; i < n; i++) {
        const uint8_t *item = items.data + i * DEBT_ITEM_BYTES;
        uint32_t magnitude = magnitude_of(item);
        if (magnitude < least || (magnitude == least && room == 0))
            continue;
        room -= magnitude == least;
        memcpy(ret_items + size, item, DEBT_ITEM_BYTES);
        size += DEBT_ITEM_BYTES;
    }
    return size;
}

/* ---- hearing ---- */

bool told_debts_add(struct told_debts *debts, uint32_t peer, struct span items)
{
    size_t n = items.size / DEBT_ITEM_BYTES;

    if (items.size % DEBT_ITEM_BYTES != 0 || n > TOLD_DEBTS_MAX)
        return false;
    debts->list = mem_resize(debts->list, (debts->n + n + 1) * sizeof(*debts->list));
    for (size_t i = 0; i < n; i++)
        debts->list[debts->n++] =
            (struct told_debt){debt_item_decode(items.data + i * DEBT_ITEM_BYTES), peer};
    return true;
}

/* Both keys name a debt, so that a liar cannot move one to another signer. */
static int compare_keys(const struct debt_item *a, const struct debt_item *b)
{
    int order = memcmp(&a->actor, &b->actor, sizeof(a->actor));

    return order != 0 ? order : memcmp(&a->former, &b->former, sizeof(a->former));
}

static int compare_told(const void *left, const void *right)
{
    const struct told_debt *a = left, *b = right;
    int order = compare_keys(&a->item, &b->item);

    return order != 0 ? order
                      : (a->item.owed_us < b->item.owed_us) - (a->item.owed_us > b->item.owed_us);
}

void told_debts_settle(struct told_debts *debts, uint32_t n_faulty, struct buf *ret_items)
{
    uint64_t tellers = 0;

    buf_init(ret_items, debts->n * DEBT_ITEM_BYTES + 1);
    if (debts->n > 0)
        qsort(debts->list, debts->n, sizeof(*debts->list), compare_told);
    for (size_t i = 0; i < debts->n; i++) {
        const struct told_debt *told = &debts->list[i];
        uint64_t teller = UINT64_C(1) << told->peer;
        uint8_t bytes[DEBT_ITEM_BYTES];
        if (i > 0 && compare_keys(&told->item, &told[-1].item) != 0)
            tellers = 0;
        if ((tellers & teller) == 0 && (uint32_t)__builtin_popcountll(tellers) == n_faulty) {
            debt_item_encode(&told->item, bytes);
            (void)buf_append(ret_items, bytes, sizeof(bytes));
        }
        tellers |= teller;
    }
}

void told_debts_release(struct told_debts *debts)
{
    free(debts->list);
    *debts = (struct told_debts){.list = nullptr};
}
