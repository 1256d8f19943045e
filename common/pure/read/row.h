/*
 * row - a lease, a capability or an actor's key, as clients read it.
 *
 * Pure. Each field has a role. Validators have to agree on the *facts*. The other fields are
 * *details*: numbers that may change between two honest answers, such as the end of a lease. A page
 * of a list holds the facts of its rows in one part and their details in another, both as msgpack
 * values in the order of the fields.
 */
#ifndef APM2_ROW_H
#define APM2_ROW_H

#include "common/pure/wire/wire.h"

enum row_table { ROWS_LEASES, ROWS_CAPABILITIES, ROWS_ACTORS };
#define ROW_TABLES 3u

enum row_kind {
    ROW_TEXT,
    ROW_HEX,   /* 32 bytes; none if they are all zero */
    ROW_NOTE,  /* a last text, which takes no bytes if it is empty */
    ROW_EXTRA, /* a number behind that, in an array; it takes no bytes if it is 0 */
    ROW_NUMBER,
    ROW_FLAG,
    ROW_CHOICE, /* a number that stands for one of the field's names */
};

/* A detail errs to the side on which it does no harm: see vouched.h. */
enum row_role { ROLE_FACT, ROLE_LOWER, ROLE_UPPER };

enum row_presence {
    SHOWN_ALWAYS,
    SHOWN_IF_SET,
    SHOWN_IF_NEW, /* always, except by older versions */
};

/* F(constant, name in JSON, kind, role, presence, choices). The first field is the row's name. */
#define LEASE_FIELDS(F)                                                                            \
    F(LEASE_RESOURCE, "resource", TEXT, FACT, ALWAYS, nullptr)                                     \
    F(LEASE_HOLDER, "holder", TEXT, FACT, ALWAYS, nullptr)                                         \
    F(LEASE_STATE, "state", CHOICE, LOWER, ALWAYS, lease_states)                                   \
    F(LEASE_ISSUED_MS, "issued_ms", NUMBER, FACT, ALWAYS, nullptr)                                 \
    F(LEASE_RENEWED_MS, "renewed_ms", NUMBER, LOWER, ALWAYS, nullptr)                              \
    F(LEASE_EXPIRES_MS, "expires_ms", NUMBER, LOWER, ALWAYS, nullptr)                              \
    F(LEASE_FREE_MS, "free_ms", NUMBER, UPPER, ALWAYS, nullptr)                                    \
    F(LEASE_TTL_MS, "ttl_ms", NUMBER, UPPER, ALWAYS, nullptr)                                      \
    F(LEASE_RENEWALS, "renewals", NUMBER, LOWER, ALWAYS, nullptr)                                  \
    F(LEASE_ISSUER, "issuer", HEX, FACT, ALWAYS, nullptr)                                          \
    F(LEASE_CAPABILITY, "capability", TEXT, FACT, IF_NEW, nullptr)                                 \
    F(LEASE_ID, "id", HEX, FACT, ALWAYS, nullptr)                                                  \
    F(LEASE_TOKEN, "token", NUMBER, FACT, ALWAYS, nullptr)                                         \
    F(LEASE_SEQ, "seq", NUMBER, FACT, IF_NEW, nullptr)                                             \
    F(LEASE_SESSION, "session", HEX, FACT, IF_SET, nullptr)                                        \
    F(LEASE_MEMBERS, "members", NUMBER, UPPER, IF_SET, nullptr)                                    \
    F(LEASE_PROVISIONAL, "provisional", FLAG, UPPER, IF_SET, nullptr)                              \
    F(LEASE_MEMBER, "member", NOTE, FACT, IF_SET, nullptr)

#define CAPABILITY_FIELDS(F)                                                                       \
    F(CAPABILITY_ID, "id", TEXT, FACT, ALWAYS, nullptr)                                            \
    F(CAPABILITY_PARENT, "parent", TEXT, FACT, ALWAYS, nullptr)                                    \
    F(CAPABILITY_SUBJECT, "subject", HEX, FACT, ALWAYS, nullptr)                                   \
    F(CAPABILITY_GRANTER, "granter", HEX, FACT, ALWAYS, nullptr)                                   \
    F(CAPABILITY_RIGHTS, "rights", TEXT, FACT, ALWAYS, nullptr)                                    \
    F(CAPABILITY_PREFIX, "resource_prefix", TEXT, FACT, ALWAYS, nullptr)                           \
    F(CAPABILITY_EXPIRES_MS, "expires_ms", NUMBER, FACT, ALWAYS, nullptr)                          \
    F(CAPABILITY_DEPTH, "depth", NUMBER, FACT, ALWAYS, nullptr)                                    \
    F(CAPABILITY_STATE, "state", CHOICE, FACT, ALWAYS, capability_states)                          \
    F(CAPABILITY_N_LEASES, "leases", NUMBER, LOWER, ALWAYS, nullptr)                               \
    F(CAPABILITY_LEASES_LIMIT, "leases_max", NUMBER, FACT, IF_SET, nullptr)                        \
    F(CAPABILITY_N_ACTORS, "actors", NUMBER, LOWER, ALWAYS, nullptr)                               \
    F(CAPABILITY_ACTORS_LIMIT, "actors_max", NUMBER, FACT, IF_SET, nullptr)                        \
    F(CAPABILITY_MEMBER, "member", NOTE, FACT, IF_SET, nullptr)                                    \
    F(CAPABILITY_LEASE_TTL_LIMIT, "lease_ttl_max_ms", EXTRA, FACT, IF_SET, nullptr)

#define ACTOR_FIELDS(F)                                                                            \
    F(ACTOR_KEY, "key", HEX, FACT, ALWAYS, nullptr)                                                \
    F(ACTOR_STATE, "state", CHOICE, FACT, ALWAYS, actor_states)                                    \
    F(ACTOR_TIER, "tier", CHOICE, LOWER, ALWAYS, actor_tiers)                                      \
    F(ACTOR_N_CAPABILITIES, "capabilities", NUMBER, LOWER, ALWAYS, nullptr)                        \
    F(ACTOR_SUCCESSOR, "successor", HEX, FACT, IF_SET, nullptr)                                    \
    F(ACTOR_ROTATED_MS, "rotated_ms", NUMBER, FACT, IF_SET, nullptr)

#define ROW_CONSTANT(constant, ...) ROW_##constant,
enum { LEASE_FIELDS(ROW_CONSTANT) ROW_FIELDS_MAX };
enum { CAPABILITY_FIELDS(ROW_CONSTANT) };
enum { ACTOR_FIELDS(ROW_CONSTANT) };
#undef ROW_CONSTANT

/* The values of the choices. A lease that is over is not shown. */
enum { ROW_HELD, ROW_ENDING, ROW_OVER };
enum { ROW_LIVE, ROW_REVOKED, ROW_EXPIRED };
enum { ROW_NO_TIER, ROW_TIER_3, ROW_TIER_2 };

/* Encoded, of one row. */
#define ROW_FACTS_BYTES_MAX 1280u
#define ROW_DETAILS_BYTES_MAX 80u

struct row_field {
    const char *name;
    enum row_kind kind;
    enum row_role role;
    enum row_presence presence;
    const char *const *choices; /* ends with nullptr */
};

struct row_layout {
    const char *name; /* of the question, and of the list in its answer */
    const char *key;  /* the argument that names one row */
    bool is_in_namespace;
    uint32_t n_fields;
    const struct row_field *fields;
};

const struct row_layout *row_layout(enum row_table table);
bool row_table_named(const char *name, enum row_table *ret_table);
/* nullptr: the table has no such field. */
const struct row_field *row_field_named(enum row_table table, const char *name);
uint32_t row_n_details(enum row_table table);

/* A number beyond the choices means the last one. */
const char *row_choice_name(const struct row_field *field, uint64_t number);

struct row {
    enum row_table table;
    struct row_value {
        uint64_t number;
        struct span bytes; /* borrowed */
    } values[ROW_FIELDS_MAX];
    uint64_t over_at_ms; /* a lease is not over before this time; not encoded */
};

/* Sets the state of a lease or a capability that time has ended, whether or not a block has. */
void row_judge_time(struct row *row, uint64_t time_ms);

static inline bool row_is_over(const struct row *row)
{
    return row->table == ROWS_LEASES && row->values[ROW_LEASE_STATE].number >= ROW_OVER;
}

/* With one writer or reader for both parts, the fields stand in their order. */
void row_write(const struct row *row, struct writer *facts, struct writer *details);
/* Borrows from the readers' bytes. False: they hold no row. */
bool row_read(enum row_table table, struct reader *facts, struct reader *details,
              struct row *ret_row);

/* What a witness sends instead of a page's facts. */
struct hash row_facts_digest(struct span facts);

#endif
