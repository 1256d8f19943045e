/*
 * waiters - which client waits for the outcome of which bundle.
 *
 * No I/O. A waiter is taken when a submission comes in, attached to its bundle's id once the
 * bundle is on its way, and claimed when the outcome is known. If a submission fails before,
 * its waiter is given back. Pointers and indices are valid until the waiter is claimed or
 * given back; indices fit a verify job's tag.
 */
#ifndef APM2_WAITERS_H
#define APM2_WAITERS_H

#include "common/platform/net/client_listener.h"
#include "common/pure/base/slot_index.h"

enum client_kind { CLIENT_NONE, CLIENT_REMOTE, CLIENT_ADMIN };

/* Has the node executed all that was committed when the request arrived? See recheck.h. */
enum currency {
    CURRENCY_UNCHECKED,
    CURRENCY_CONFIRMED,
    CURRENCY_UNKNOWN, /* it has tried to find out */
};

struct client_ref {
    enum client_kind kind;
    struct client_listener_route route; /* of an admin client too: its identity */
    uint64_t request;                   /* its own number for what it asked */
    bool reads_batches;                 /* it asked in a batch */
    bool is_quiet;                      /* it is not told that its bundle is accepted */
    enum currency currency;
};

struct waiter {
    struct hash bundle; /* meaningful once hung */
    struct client_ref client;
    uint64_t arrived_us;
    uint32_t next; /* waiters.c: of the same bundle, or among the free */
};

struct waiters;

struct waiters *waiters_new(uint32_t max, const struct slot_seed *seed);
void waiters_destroy(struct waiters **waiters);

/* All zero. nullptr: `max` are taken. */
struct waiter *waiters_take(struct waiters *waiters);
void waiters_give_back(struct waiters *waiters, struct waiter *waiter);

uint32_t waiters_index(const struct waiters *waiters, const struct waiter *waiter);
struct waiter *waiters_at(struct waiters *waiters, uint32_t index);

void waiters_hang(struct waiters *waiters, struct waiter *waiter, const struct hash *bundle);
/* The same for a bundle that was here before. Anybody can send one of those as often as they like,
 * so half of all places are kept for new ones. False: the waiter was given back. */
[[nodiscard]] bool waiters_hang_again(struct waiters *waiters, struct waiter *waiter,
                                      const struct hash *bundle);
/* A waiter of the bundle, copied and given back. False: none is left. */
bool waiters_claim(struct waiters *waiters, const struct hash *bundle, struct waiter *ret_waiter);

/* Taken and not yet given back. */
uint32_t waiters_count(const struct waiters *waiters);

#endif
