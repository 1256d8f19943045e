#include "common/pure/schema/piece.h"

#include "common/pure/schema/value.h"

static int compare(const uint8_t *base, struct piece a, struct piece b)
{
    return value_compare(piece_span(base, a), piece_span(base, b));
}

static void sift_down(const uint8_t *base, struct piece *heap, uint32_t n, uint32_t at)
{
    const struct piece sinking = heap[at];

    for (uint32_t child = 2 * at + 1; child < n; child = 2 * at + 1) {
        if (child + 1 < n && compare(base, heap[child], heap[child + 1]) < 0)
            child++;
        if (compare(base, sinking, heap[child]) >= 0)
            break;
        heap[at] = heap[child];
        at = child;
    }
    heap[at] = sinking;
}

bool pieces_sort(const uint8_t *base, struct piece *pieces, uint32_t n)
{
    for (uint32_t i = n / 2; i > 0; i--)
        sift_down(base, pieces, n, i - 1);
    for (uint32_t left = n; left > 1; left--) {
        const struct piece greatest = pieces[0];
        pieces[0] = pieces[left - 1];
        pieces[left - 1] = greatest;
        sift_down(base, pieces, left - 1, 0);
    }
    for (uint32_t i = 1; i < n; i++)
        if (compare(base, pieces[i - 1], pieces[i]) == 0)
            return false;
    return true;
}

bool pieces_contain(const uint8_t *base, const struct piece *sorted, uint32_t n, struct span wanted)
{
    for (uint32_t low = 0, high = n; low < high;) {
        const uint32_t middle = low + (high - low) / 2;
        const int order = value_compare(wanted, piece_span(base, sorted[middle]));
        if (order == 0)
            return true;
        if (order < 0)
            high = middle;
        else
            low = middle + 1;
    }
    return false;
}
