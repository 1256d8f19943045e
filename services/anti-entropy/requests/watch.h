/*
 * watch - lists the values, and then reads those that have changed. The changes are kept in memory
 * only: for a cursor that they do not reach, the list begins again, and says so.
 */
#ifndef APM2_ANTI_ENTROPY_WATCH_H
#define APM2_ANTI_ENTROPY_WATCH_H

#include "services/anti-entropy/requests/reading.h"

#define WATCH_CHANGES 32768u

/* A watch's cursor names the era and the number of a change. */
struct changes {
    uint64_t era, n;
    struct buf objects[WATCH_CHANGES]; /* their keys, in a ring */
};

/* The object of this key may have another value. An empty key begins a new era. */
void watch_changed(struct changes *changes, struct span key);
void watch_release(struct changes *changes);
enum apm_err watch_read(struct reading *reading);

#endif
