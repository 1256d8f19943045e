/*
 * sparse - a large mapping of which few pages are used, and which is zeroed again quickly.
 *
 * A replica's arena has about 70 MB and uses a few dozen pages. Mapping it anew for each start
 * would cost a page fault for each of them. So the used pages stay mapped and are cleared. The
 * kernel says which they are, so that nothing here depends on the arena's layout.
 */
#ifndef APM2_SIM_SPARSE_H
#define APM2_SIM_SPARSE_H

#include <stddef.h>
#include <stdint.h>

/* With more used pages than this, the kernel clears the mapping. */
#define SPARSE_PAGES_MAX 256u

/* All zero: not mapped. */
struct sparse {
    uint8_t *bytes;
    size_t size;
    long n_faults; /* of the process, when `pages` was last brought up to date */
    uint32_t n_pages;
    uint32_t pages[SPARSE_PAGES_MAX]; /* ever used, ascending */
};

/* Returns `size` bytes, all zero. The size is the same in each call. */
void *sparse_zeroed(struct sparse *sparse, size_t size);
void sparse_destroy(struct sparse *sparse);

#endif
