/*
 * client_name - the name by which a gateway knows a client's certificate.
 */
#ifndef APM2_CLIENT_NAME_H
#define APM2_CLIENT_NAME_H

#include "common/pure/base/ids.h"

#define CLIENT_NAME_BYTES 2049u /* the longest SPIFFE id, and a final 0 */

/* If a certificate fits several callers, the earlier kind wins. */
enum client_name_kind { CLIENT_COMMON_NAME, CLIENT_URI, CLIENT_DNS_NAME, CLIENT_NAME_KINDS };

struct client_name {
    enum client_name_kind kind;
    char text[CLIENT_NAME_BYTES];
};

/* As a member of JSON: "common_name", "uri" or "dns_name". */
const char *client_name_field(enum client_name_kind kind);
/* For people: "common name", "URI" or "DNS name". */
const char *client_name_label(enum client_name_kind kind);

/* Returns what is wrong with the text, or nullptr. */
const char *client_name_read(enum client_name_kind kind, const char *text,
                             struct client_name *ret_name);

/* The names in a certificate, which is in DER. One that is damaged has none. */
struct client_names *client_names_new(struct span certificate);
void client_names_free(struct client_names **names);
bool client_names_have(const struct client_names *names, const struct client_name *name);

#endif
