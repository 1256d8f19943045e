/*
 * plan_rig - a consortium's file and a namespace that are written out by hand, and their plan.
 *
 * In all texts, $1 to $9 stand for the keys whose hex digits are all that digit.
 */
#ifndef APM2_TESTS_PLAN_RIG_H
#define APM2_TESTS_PLAN_RIG_H

#include "common/platform/json/json_field.h"
#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "services/cli/front/plan_report.h"
#include "tests/support/unit.h"

#define LOCKS "shared: [{prefix: l/, rights: lease/issue}]\n"
#define ONE "members: {a: $1}\n"
#define TWO "members: {a: $1, b: $2}\n"
#define HOME "private: [{prefix: '{member}/', rights: lease/issue}]\n"

static inline struct key key_of(int digit)
{
    struct key key;

    memset(key.b, digit * 0x11, sizeof(key.b));
    return key;
}

static inline struct consortium_file *parse(const char *body, struct command_error *error)
{
    struct consortium_file *file = nullptr;
    struct buf text;

    buf_init(&text, 64 * KIB);
    buf_text(&text, "namespace: kernel\n");
    for (; *body != 0; body++) {
        const struct key key = key_of(body[1] - '0');
        if (*body == '$')
            buf_printf(&text, "'%s'", key_hex(&key).text);
        else
            buf_char(&text, *body);
        body += *body == '$';
    }
    const enum apm_err err = consortium_file_parse("c.yaml", buf_span(&text), &file, error);
    buf_release(&text);
    return err == APM_OK ? file : nullptr;
}

static inline void assert_says(const char *text, const char *part)
{
    ck_assert_msg(strstr(text, part) != nullptr, "no \"%s\" in: %.1500s", part, text);
}

/* A capability for lease/issue below l/. */
struct given {
    const char *id, *member;
    int approved, subject;
    const char *parent; /* nullptr: the root */
    bool has_ended;
    uint64_t n_leases, n_below;
    struct terms terms; /* if it has rights, these replace the usual terms */
};

#define BRANCH(name, of, first, now)                                                               \
    .id = (name), .member = (of), .approved = (first), .subject = (now)
#define A BRANCH("A", "a", 1, 1)
#define B BRANCH("B", "b", 2, 2)
#define BELOW(above, name, key) BRANCH(name, "", 0, key), .parent = (above)

struct row {
    const char *file;
    struct given held[4];
    const char *lost, *stolen;
    const char *acts; /* as spell writes them; nullptr: it is refused */
    const char *said; /* in the refusal or the report */
    bool is_full, releases_leases;
    const char *lease; /* of the last capability */
};

static inline struct snapshot snapshot_of(const struct row *row)
{
    struct snapshot snapshot = {
        .space = "kernel",
        .is_joint = true,
        .rules = 7,
        .reads_by_prefix = true,
        .block_cost_max = 240000,
        .n_free_slots = row->is_full ? 0 : 100,
        .electors = {.t0 = {.n = 4,
                            .threshold = 3,
                            .keys = {key_of(4), key_of(7), key_of(8), key_of(9)}},
                     .n_validators = 4,
                     .ids = {"n1", "n2", "n3", "n4"}},
        .capabilities = mem_new(N_ELEMENTS(row->held), sizeof(struct snapshot_capability)),
        .rotations = mem_new(1, sizeof(struct snapshot_rotation)),
        .n_rotations = 1,
    };

    snapshot.rotations[0] = (struct snapshot_rotation){key_of(5), key_of(6)};
    for (const struct given *it = row->held;
         it < row->held + N_ELEMENTS(row->held) && it->id != nullptr; it++)
        snapshot.capabilities[snapshot.n_capabilities++] = (struct snapshot_capability){
            .id = it->id,
            .parent = it->parent != nullptr ? it->parent : "root",
            .depth = it->parent != nullptr ? 2 : 1,
            .terms = it->terms.rights != nullptr ? it->terms
                                                 : (struct terms){"l/", "lease/issue", 0, 0, 0},
            .n_below = it->n_below,
            .subject = key_of(it->subject),
            .is_live = !it->has_ended,
            .n_leases = it->n_leases,
            .member = it->member,
            .approved_key = key_of(it->approved)};
    snapshot_link(&snapshot);
    if (row->lease != nullptr) {
        snapshot.leases = mem_new(1, sizeof(struct snapshot_lease));
        snapshot.leases[snapshot.n_leases++] = (struct snapshot_lease){
            row->lease, "h", &snapshot.capabilities[snapshot.n_capabilities - 1], .id = {{1}},
            .ttl_ms = 60000};
    }
    return snapshot;
}

static inline void spell_amendment(const json_t *payload, struct buf *text)
{
    json_t *terms = json_deep_copy(payload);

    (void)json_object_del(terms, "capability_id");
    char *shown = json_into_text(terms, JSON_COMPACT);
    for (char *at = shown; (at = strchr(at, '"')) != nullptr;)
        *at = '\'';
    buf_printf(text, "~%s%s ", json_text(payload, "capability_id"), shown);
    free(shown);
}

/* +ID=KEY grants, ~ID{...} amends, -ID revokes, -ID! also ends the leases, and ID>MEMBER=KEY
 * assigns. */
static inline void spell(const json_t *act, struct buf *text)
{
    const json_t *payload = json_object_get(act, "payload");
    const char *type = json_text(act, "type"), *id = json_text(payload, "capability_id");
    const char *key = json_text(payload, "subject");

    if (text_eq(type, "CapabilityGranted"))
        buf_printf(text, "+%s=%.1s ", id, key);
    else if (text_eq(type, "CapabilityAmended"))
        spell_amendment(payload, text);
    else if (text_eq(type, "CapabilityRevoked"))
        buf_printf(text, "-%s%s ", id, json_u64(payload, "release_leases") != 0 ? "!" : "");
    else if (text_eq(type, "MemberAssigned"))
        buf_printf(text, "%s>%s=%.1s ", id, json_text(payload, "member"), key[0] != 0 ? key : "0");
    else if (!text_eq(type, "KeyNamed"))
        buf_printf(text, "%s ", type);
}

static inline void assert_report(const struct plan *plan, const struct row *row)
{
    json_t *report = plan_json(plan);
    char *said = json_show(report, 0);
    struct buf acts;

    buf_init(&acts, KIB);
    for (uint32_t i = 0; i < plan->acts.n; i++)
        spell(json_array_get(json_object_get(report, "changes"), i), &acts);
    ck_assert_pstr_eq(buf_str(&acts), row->acts);
    assert_says(said, row->said != nullptr ? row->said : "");
    buf_release(&acts);
    free(said);
    json_decref(report);
}

#endif
