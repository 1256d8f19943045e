#include "services/consensus/peers/chain_sizes.h"

#include <string.h>

/* On the straight line through both points, also outside of them. */
static double bytes_at(const struct chain_point *low, const struct chain_point *high,
                       uint64_t height)
{
    const double per_block =
        (double)(high->bytes - low->bytes) / (double)(high->height - low->height);

    return (double)low->bytes + per_block * ((double)height - (double)low->height);
}

static void drop_one(struct chain_sizes *sizes)
{
    const struct chain_point *points = sizes->points;
    double least = 0;
    uint32_t found = 0;

    for (uint32_t i = 1; i + 1 < sizes->n; i++) {
        const double error =
            bytes_at(&points[i - 1], &points[i + 1], points[i].height) - (double)points[i].bytes;
        const double share = (error < 0 ? -error : error) /
                             (double)(points[sizes->n - 1].bytes - points[i].bytes + 1);
        if (found == 0 || share < least) {
            least = share;
            found = i;
        }
    }
    sizes->n--;
    memmove(&sizes->points[found], &points[found + 1], (sizes->n - found) * sizeof(*points));
}

void chain_sizes_note(struct chain_sizes *sizes, uint64_t height, uint64_t bytes)
{
    if (sizes->n > 0 && height == sizes->points[sizes->n - 1].height)
        return;
    if (sizes->n > 0 && height < sizes->points[sizes->n - 1].height)
        sizes->n = 0;
    if (sizes->n == CHAIN_POINTS_MAX)
        drop_one(sizes);
    sizes->points[sizes->n++] = (struct chain_point){height, bytes};
}

uint64_t chain_sizes_above(const struct chain_sizes *sizes, uint64_t height)
{
    if (sizes->n < 2 || height >= sizes->points[sizes->n - 1].height)
        return 0;
    const struct chain_point *last = &sizes->points[sizes->n - 1], *low = sizes->points;
    const struct chain_point *high = last;

    if (height >= low->height) {
        while (low[1].height <= height)
            low++;
        high = low + 1;
    }
    return (uint64_t)((double)last->bytes - bytes_at(low, high, height));
}
