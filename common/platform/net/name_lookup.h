/*
 * name_lookup - a host's numeric addresses, looked up without holding anybody up.
 *
 * A name server that does not answer keeps getaddrinfo for ten seconds and more, so it
 * runs on a thread of its own (blocking_call). IPv4 and IPv6, in the order in which the
 * system prefers them, HOST_NUMBERS_MAX at most.
 */
#ifndef APM2_NAME_LOOKUP_H
#define APM2_NAME_LOOKUP_H

#include <netinet/in.h>
#include <stdint.h>

#define HOST_NUMBERS_MAX 8u

struct host_numbers {
    uint32_t n; /* 0: the name is not known, or nobody answered */
    char text[HOST_NUMBERS_MAX][INET6_ADDRSTRLEN];
    bool is_unknown; /* the answer was that the name has no address */
};

/* "127.0.0.1", "::1": nothing to look up. */
bool host_is_number(const char *host);
/* The one address of a host that is a number. */
struct host_numbers host_numbers_of(const char *number);

struct name_lookup;

/* nullptr: no thread is to be had now. */
struct name_lookup *name_lookup_start(const char *host);
/* nullptr while it is under way. Lives as long as the lookup. */
const struct host_numbers *name_lookup_answer(const struct name_lookup *lookup);
/* The same, but blocks until the answer is there, or until deadline_ms (clock_mono_ms). */
const struct host_numbers *name_lookup_await(const struct name_lookup *lookup,
                                             uint64_t deadline_ms);
/* At any time. nullptr is fine. */
void name_lookup_end(struct name_lookup **lookup);

/* Blocks: only for a start, before the loop turns. False: no answer in time, or none. */
bool name_lookup_wait(const char *host, int timeout_ms, struct host_numbers *ret_numbers);

#endif
