/*
 * conninfo - a libpq connection string, and which parts of it may be shown.
 *
 * The text itself is never shown, because a typing error can move a password anywhere: libpq reads
 * `user= password=x` as the user "password=x", and the rest of a URL's password after an '@' as the
 * host. What is shown is built from the options that libpq has parsed, and only from those that are
 * known to be harmless. A string in which a password seems misplaced has a *flaw*, and is not used:
 * connecting would hand pieces of the password to name servers and to the server's log.
 */
#ifndef APM2_CONNINFO_H
#define APM2_CONNINFO_H

#include <stdint.h>

#include "common/platform/os/buf.h"
#include "common/platform/os/explain.h"

/* CONFIG: it has a flaw. The detail says how to correct it, and quotes nothing. */
[[nodiscard]] enum apm_err conninfo_check(const char *text, struct error_detail *ret_detail);

/* In keyword form, with *** for each value that may be secret. Only *** if it has a flaw. */
void conninfo_print(const char *text, struct buf *ret_text);

/* Copies an option's value, cut to fit. False and "": it is not given, or may not be shown. */
bool conninfo_get(const char *text, const char *keyword, char *ret_value, size_t capacity);

/* How many hosts it lists; at least 1. */
uint32_t conninfo_n_hosts(const char *text);

/* The values of these options that select one host of a list. nullptr: the option is not given. */
struct conninfo_host {
    char *host, *hostaddr, *port;
};

/* For db_open: host number `i` of the list that `conn` was given in any way, or without a `conn` of
 * the list in the text. False: the list is shorter, has only one host, or its options differ in
 * length. Otherwise release the result. */
struct pg_conn;
bool conninfo_host_at(const char *text, struct pg_conn *conn, uint32_t i,
                      struct conninfo_host *ret_host);
void conninfo_host_release(struct conninfo_host *host);

/* For db_open: the keyword of an option whose value may hold a misplaced password, so that the
 * messages of libpq and the server, which quote values, must not be shown. NULL: there is none.
 * This covers what the connection took from PG* variables and service files. */
const char *conninfo_doubt(struct pg_conn *conn);

#endif
