/* A consortium's file, its plan and its export, on namespaces that are written out by hand. */
#include "common/pure/event/bundle.h"
#include "services/cli/ops/consortium/consortium_file_export.h"
#include "services/cli/front/acts_text.h"
#include "tests/support/plan_rig.h"

static const char *const bad_files[][2] = {
    {"", "c.yaml: members: is missing"},
    {"memebrs: {a: $1}", "memebrs: unknown field; did you mean members?"},
    {"members: {a: {key: $1, validator: n1}}", "members.a.validator: unknown field"},
    {"members:\xc2\xa0{a: $1}\n  b: c", "no-break"},
    {"members:\n\u00a0 a: $1", "line 3 of the YAML: replace the no-break"},
    {"members: {a: \u201ca.pub\u201d}", "line 2 of the YAML: replace the typographic quotes"},
    {ONE "private: {prefix: \"\\x24{member}/\", rights: a/b}", "without a dollar"},
    {"members: [a]", "members: must be a mapping"},
    {"members: {a: }", "members.a: is missing"},
    {"members: {Acme: $1}", "members.Acme: a member's name"},
    {"members: {t0: $1}", "members.t0: a member's name"},
    {"members: {a: $0}", "members.a: nobody can sign"},
    {"members: {a: none.pub}", "members.a: none.pub"},
    {"members: {a: $1, a: $2}", "line 2"},
    {"members: {a: $1, b: $1}", "used twice, here and in members.a"},
    {"members: {a: {key: $1, t0_keys: $1}}", "used twice"},
    {"members: {a: {key: $1, validators: n}, b: {key: $2, validators: n}}",
     "validator n is used twice"},
    {TWO "private: {prefix: x/, rights: a/b}", "\"x/\" of a overlaps \"x/\" of b"},
    {"members: {a: $1, ab: $2}\nprivate: {prefix: '{member}', rights: a/b}", "overlaps \"ab\""},
    {"members: {node: $1}\n" HOME, "private[1]: the private prefix \"node/\""},
    {ONE HOME "shared: [{prefix: a/x, rights: a/b}]", "in shared[1]"},
    {ONE HOME "shared: [{all: true, rights: a/b}]", "in shared[1]"},
    {ONE HOME "policies: {a/p: {need: 1, approvers: $3}}", "policies.a/p"},
    {ONE HOME "types: {a: work}", "overlaps types.a"},
    {ONE "types: {w/: work, w/x: work}", "types.w/x: its prefix overlaps"},
    {ONE "shared: [{rights: a/b}]", "shared[1].prefix: is missing"},
    {ONE "shared: [{prefix: x*, rights: a/b}]", "shared[1].prefix: a prefix is no pattern"},
    {ONE "shared: [{prefix: '{name}', rights: a/b}]", "placeholder"},
    {ONE "shared: [{prefix: \"x\\0y\", rights: a/b}]", "shared[1].prefix"},
    {ONE "shared: [{prefix: x, rights: [a/b, lease]}]", "shared[1].rights[2]"},
    {ONE "shared: [{prefix: x, rights: a/b, members: }]", "shared[1].members: is empty"},
    {ONE "shared: [{prefix: x, rights: a/b, members: [a, a]}]", "used twice"},
    {ONE "shared: [{prefix: x, rights: a/b, members: b}]", "b is not among the members"},
    {ONE "shared: [{prefix: x, rights: a/b, leases_max: 0}]", "shared[1].leases_max"},
    {ONE "shared: [{prefix: x, rights: a/b, actors_max: 1.5}]", "shared[1].actors_max"},
    {ONE "policies: {p: {approvers: $3}}", "policies.p: `need` is missing"},
    {ONE "policies: {p: {need: 1, approvers: [$3, $3]}}", "approvers[2]: one key is used twice"},
    {ONE "policies: {p: {need: 2, groups: {a: [$3, $4]}}}", "policies.p.need"},
    {ONE "policies: {p: {need: 1, groups: {b: $3}}}", "groups.b: b is not among"},
    {TWO "policies: {p: {need: 1, groups: {a: $2}}}", "used twice, here and in members.b"},
    {ONE "policies: {p: {need: 1, approvers: $3, expires: 90}}", "policies.p.expires"},
    {ONE "policies: {p: {need: 1, approvers: $3, veto: true}}", "policies.p.veto: no approver"},
    {ONE "shared: {prefix: '', rights: lease/*}", "is empty; for all names, write `all: true`"},
    {ONE "reads: all", "reads: a key reads only below its prefixes"},
    {ONE "policies: {p: {need: 1, approvers: $3, veto: maybe}}", "policies.p.veto: must be true"},
};

START_TEST(a_mistake_is_refused_with_its_place)
{
    struct command_error error = {0};

    ck_assert_ptr_null(parse(bad_files[_i][0], &error));
    assert_says(error.message, bad_files[_i][1]);
}
END_TEST

/* ---- plans ---- */

#define THREE_GROUPS(fields)                                                                       \
    "members: {a: $1, b: none, c: none}\n"                                                         \
    "policies: {p: {groups: {a: $2, b: $3, c: $4}, " fields "}}"
#define POLICY(fields) THREE_GROUPS("requesters: [], " fields)
#define ASKED(fields) THREE_GROUPS("requesters: [a], " fields)
#define SEATS "+@a:p.vote=2 +@b:p.vote=3 +@c:p.vote=4 SchemaRegistered "
#define SEATS_AND_ASKER "+@a:p.vote=2 +@b:p.vote=3 +@c:p.vote=4 +@a:p=1 SchemaRegistered "

static const struct row rows[] = {
    {TWO LOCKS, .acts = "+@a:l=1 +@b:l=2 "},
    {TWO LOCKS, {{A}}, .acts = "+@b:l=2 "},
    {TWO LOCKS, {{A}, {B}}, .acts = ""},
    /* Amendments */
    {ONE "shared: {prefix: l/, rights: lease/issue, leases_max: 5}",
     {{A}, {BELOW("A", "w", 3)}},
     .acts = "~A{'leases_max':5} ",
     .said = "\"ending_capabilities\": []"},
    {ONE LOCKS,
     {{A, .terms = {"l/", "lease/issue", 5, 6, 0}}},
     .acts = "~A{'reset':['leases_max','actors_max']} "},
    {ONE "shared: {all: true, rights: lease/*}",
     {{A}},
     .acts = "~A{'rights':['lease/*'],'reset':['resource_prefix'],'descendants_max':4000} ",
     .said = "ALL NAMES, those"},
    {ONE "shared: {prefix: l/x/, rights: lease/issue}",
     {{A, .n_below = 1}, {BELOW("A", "w", 3)}},
     .acts = "~A{'resource_prefix':'l/x/','descendants_max':4000} ",
     .said = "\"resource_prefix\": \"l/x/\", \"expires_ms\": 0, \"loses\": \"names\""},
    {ONE "shared: {prefix: l/x/, rights: lease/issue}",
     {{A, .n_below = 1}, {BELOW("A", "w", 3), .terms = {"l/y/", "lease/issue", 0, 0, 0}}},
     .acts = "~A{'resource_prefix':'l/x/','descendants_max':4000} ",
     .said = "\"ending_capabilities\": [{\"id\": \"w\""},
    {ONE "shared: {prefix: l/x/, rights: lease/issue}",
     {{A, .n_below = 10001}, {BELOW("A", "w", 3)}},
     .acts = "~A{'resource_prefix':'l/x/'} ",
     .said = "\"ending_capabilities\": [{\"id\": \"w\""},
    {ONE "shared: {prefix: l/x/, rights: lease/*}",
     {{A, .terms = {"l/", "lease/*", 0, 0, 0}}},
     .lease = "l/y",
     .acts = "~A{'resource_prefix':'l/x/','descendants_max':4000} ",
     .said = "\"unrenewable_leases\": [{\"resource\": \"l/y\""},
    {ONE "shared: {prefix: l/x/, rights: lease/*}",
     {{A, .terms = {"l/", "lease/*", 0, 0, 0}}},
     .lease = "l/y",
     .releases_leases = true,
     .acts = "~A{'resource_prefix':'l/x/','descendants_max':4000} LeaseReleased ",
     .said = "\"unrenewable_leases\": []"},
    {ONE "shared: {prefix: l/x/, rights: lease/*}",
     {{A, .terms = {"l/", "lease/*", 0, 0, 0}}},
     .lease = "l/#0123456789abcdef",
     .releases_leases = true,
     .acts = "~A{'resource_prefix':'l/x/','descendants_max':4000} "},
    {ONE "shared: {prefix: l/, rights: lease/issue, leases_max: 2}",
     {{A, .n_leases = 3}},
     .acts = "~A{'leases_max':2} ",
     .said = "\"used\": 3, \"limit\": 2"},
    {ONE "shared: {prefix: m/, rights: lease/issue}", {{A}}, .acts = "-A +@a:m=1 "},
    {ONE "shared: {prefix: l/, rights: object/write}", {{A}}, .acts = "-A +@a:l=1 "},
    {ONE "shared: [{all: true, rights: lease/issue}, {prefix: l/, rights: lease/issue, "
         "leases_max: 5}]",
     {{A}},
     .acts = "~A{'leases_max':5} +@a:all=1 "},
    {ONE "shared: {prefix: l/, rights: lease/issue, leases_max: 5}",
     {{BRANCH("X", "a", 1, 1)}, {BRANCH("Y", "a", 1, 1), .n_below = 2}},
     .acts = "-X ~Y{'leases_max':5} "},
    {ONE "shared: {prefix: l/, rights: lease/issue, leases_max: 5}",
     {{BRANCH("A", "a", 2, 3)}},
     .lost = "a",
     .acts = "~A{'leases_max':5} A>a=1 "},
    {ONE "shared: {prefix: l/, rights: lease/issue, leases_max: 5}",
     {{BRANCH("A", "a", 2, 3)}},
     .stolen = "a",
     .acts = "-A! +@a:l=1 "},
    {ONE "shared: {prefix: l/, rights: lease/issue, leases_max: 5}",
     {{BRANCH("A", "", 0, 1)}},
     .acts = "A>a=0 -A +@a:l=1 "},
    /* Merged and split entries */
    {ONE LOCKS,
     {{A}, {BRANCH("X", "a", 1, 1), .n_below = 1, .terms = {"l/x", "lease/issue", 0, 0, 0}}},
     .acts = "",
     .said = "stays while it has descendants"},
    {ONE LOCKS,
     {{A}, {BRANCH("X", "a", 1, 1), .terms = {"l/x", "lease/issue", 0, 0, 0}}},
     .acts = "-X "},
    {ONE LOCKS,
     {{A},
      {BRANCH("X", "a", 1, 1), .n_below = 1, .terms = {"l/x", "lease/*", 0, 0, 0}},
      {BELOW("X", "w", 3), .terms = {"l/x", "lease/*", 0, 0, 0}}},
     .lease = "l/x1",
     .acts = "-X ",
     .said = "\"unrenewable_leases\": [{\"resource\": \"l/x1\""},
    {ONE "shared: {prefix: l/, rights: lease/issue, leases_max: 5}",
     {{A, .terms = {"l/", "lease/issue", 5, 0, 0}}, {BRANCH("X", "a", 1, 1), .n_below = 1}},
     .acts = "-X "},
    {ONE "shared: [{prefix: l/x, rights: lease/*}, {prefix: l/y, rights: lease/*}]",
     {{A, .terms = {"l/", "lease/*", 0, 0, 0}}},
     .lease = "l/y1",
     .releases_leases = true,
     .acts = "~A{'resource_prefix':'l/x','descendants_max':4000} +@a:l/y=1 "},
    /* Room */
    {TWO LOCKS, {{A}}, .is_full = true, .said = "makes 1 grants, but the cluster has room for 0"},
    {ONE "shared: {prefix: m/, rights: lease/issue}",
     {{A}},
     .is_full = true,
     .acts = "-A +@a:m=1 "},
    /* Keys. The cluster remembers that 5 became 6. */
    {ONE LOCKS HOME, {{BRANCH("A", "a", 1, 3)}}, .acts = "+@a:a=3 ", .said = "has rotated"},
    {"members: {a: $5}\n" LOCKS, {{BRANCH("A", "a", 1, 6)}}, .acts = ""},
    {"members: {a: $5}\n" LOCKS HOME, {{BRANCH("A", "a", 5, 6)}}, .acts = "+@a:a=5 "},
    {"members: {a: $5, b: $6}\n" LOCKS, .said = "used twice"},
    {ONE LOCKS, {{BRANCH("A", "a", 1, 3), .has_ended = true}}, .said = "former key"},
    {ONE LOCKS, {{BRANCH("A", "a", 1, 3)}}, .lost = "a", .said = "former key"},
    {ONE LOCKS, {{BRANCH("A", "a", 2, 3)}}, .said = "not the member's present key"},
    {ONE LOCKS, {{BRANCH("A", "a", 2, 3)}}, .lost = "a", .acts = "A>a=1 "},
    {ONE LOCKS, {{BRANCH("A", "a", 2, 3)}}, .stolen = "a", .acts = "-A! +@a:l=1 "},
    {ONE LOCKS, {{A}}, .stolen = "a", .said = "need a new one"},
    {ONE LOCKS, {{A}}, .stolen = "b", .said = "no such member"},
    {"members: {c: $1}\n" LOCKS, {{A}}, .said = "cannot be renamed"},
    /* Expulsions */
    {ONE LOCKS, {{A}, {B}, {BELOW("B", "worker", 3)}}, .acts = "-B! ", .said = "\"worker\""},
    {ONE LOCKS, {{A}, {B, .has_ended = true, .n_leases = 1}}, .acts = "-B! "},
    {ONE LOCKS, {{A}, {B, .has_ended = true}}, .acts = ""},
    {ONE "policies: {p: {need: 1, approvers: $2}}", {{B}}, .said = "belongs to the member b"},
    {"members: {a: {key: $1, validators: [n1, n2, n4]}}", {{B}}, .acts = "-B! ", .said = "--id ID"},
    {ONE "policies: {p: {need: 1, approvers: $2}}", {{B, .has_ended = true}}, .said = "member b"},
    {TWO LOCKS, {{A}}, .acts = "+@b:l=2 ", .said = "\"admitted\": [\"b\"]"},
    {TWO LOCKS, {{A}, {B, .has_ended = true}}, .said = "was revoked (B), and would get"},
    /* Hand-overs */
    {ONE LOCKS, {{BRANCH("A", "", 0, 1)}, {BRANCH("X", "", 0, 3)}}, .acts = "-X A>a=0 "},
    {ONE LOCKS, {{A}, {BELOW("A", "w", 3)}, {BRANCH("X", "", 0, 3)}}, .acts = "X>a=0 -X "},
    {TWO LOCKS, {{A}, {B}, {BELOW("B", "gift", 1)}}, .acts = "-gift "},
    {TWO LOCKS,
     {{A}, {B}, {BELOW("A", "v", 3)}, {BELOW("B", "w", 3)}},
     .acts = "",
     .said = "shared by a"},
    {"members: {member-11: $1}\n" LOCKS, .acts = "+@member-11:l=1 ", .said = "made up"},
    {ONE "shared: {all: true, rights: '*/*'}", .acts = "+@a:all=1 ", .said = "*/* on ALL NAMES"},
    /* Warnings. There are four validators, and three of the T0 keys 4, 7, 8 and 9 must agree. */
    {"members: {a: {key: $1, validators: [n1, n2]}}", .acts = "",
     .said = "a has 2 of 4 validators"},
    {"members: {a: {key: $1, t0_keys: [$7, $8]}}", .acts = "",
     .said = "a has 2 of 4 T0 keys and can block"},
    {"members: {a: {key: $1, t0_keys: [$7, $8, $9]}}", .acts = "",
     .said = "a has 3 of 4 T0 keys and reaches"},
    {ONE "shared: {prefix: l/, rights: lease/aquire}", .acts = "+@a:l=1 ", .said = "no built-in"},
    {TWO, .acts = "", .said = "one has 2 of 4 validators"},
    {"members: {a: {key: none, validators: n1, t0_keys: $4}, b: {key: none, validators: n2, "
     "t0_keys: $7}, c: {key: none, validators: n3, t0_keys: $8}, d: {key: none, validators: n4, "
     "t0_keys: $9}}",
     .acts = "", .said = "\"warnings\": []"},
    {ONE "shared: {prefix: l/, rights: '*/*'}", .acts = "+@a:l=1 ", .said = "with object/write"},
    {ONE "shared: {prefix: l/, rights: lease/isue}", .acts = "+@a:l=1 ",
     .said = "mean lease/issue"},
    {ONE "policies: {p: {need: 2, approvers: [$1, {a: $3}], requesters: []}}",
     .acts = "+@a:p.vote=1 +@a:p.vote.2=3 SchemaRegistered ", .said = "of a suffice alone"},
    {POLICY("need: 2"), .acts = SEATS},
    {POLICY("need: 3, veto: false"), .acts = SEATS, .said = "every request needs the yes of a,"},
    {ASKED("need: 2, veto: no, own_member: no"), .acts = SEATS_AND_ASKER,
     .said = "a request of a needs the yes of b,"},
    {ASKED("need: 3, own_member: false"), .acts = SEATS_AND_ASKER,
     .said = "no request of a can be approved"},
};

START_TEST(a_file_and_a_namespace_give_these_acts)
{
    const struct row *row = &rows[_i];
    const struct plan_options options = {.lost = {row->lost != nullptr, {row->lost}},
                                         .stolen = {row->stolen != nullptr, {row->stolen}},
                                         .releases_leases = row->releases_leases};
    struct snapshot snapshot = snapshot_of(row);
    struct plan plan = {.snapshot = &snapshot, .options = &options};
    struct consortium_file *file = parse(row->file, &plan.error);

    ck_assert_msg(file != nullptr, "%s", plan.error.message);
    plan.file = file;
    if (plan_make(&plan))
        assert_report(&plan, row);
    else
        assert_says(plan.error.message, row->acts == nullptr ? row->said : "(no refusal)");
    plan_release(&plan);
    consortium_file_destroy(&file);
    snapshot_release(&snapshot);
}
END_TEST

/* Each of four grants to two members gets each of these prefixes. */
START_TEST(an_export_changes_nothing)
{
    static const char *const prefixes[] = {"", "a/", "a/b/", "null/", "#\"\\:", "node/"};
    static const struct row row = {.held = {{A},
                                            {BRANCH("A2", "a", 1, 1)},
                                            {BRANCH("N", "null", 2, 3)},
                                            {BRANCH("N2", "null", 2, 3)}}};
    static const struct plan_options options;
    const size_t n = N_ELEMENTS(prefixes);
    struct snapshot snapshot = snapshot_of(&row);

    for (size_t choice = 0; choice < n * n * n * n; choice++) {
        struct plan plan = {.snapshot = &snapshot, .options = &options};
        struct consortium_file *file = nullptr;
        struct buf text;
        for (size_t i = 0, rest = choice; i < snapshot.n_capabilities; i++, rest /= n)
            snapshot.capabilities[i].terms = (struct terms){prefixes[rest % n], "*/*", i % 2, 0, 0};
        json_t *document = consortium_file_export(&snapshot);
        buf_init(&text, 64 * KIB);
        consortium_file_yaml(document, &text);
        ck_assert_msg(consortium_file_parse("c", buf_span(&text), &file, &plan.error) == APM_OK,
                      "%s", plan.error.message);
        plan.file = file;
        ck_assert_msg(plan_make(&plan) && plan.acts.n == 0, "%s", buf_str(&text));
        plan_release(&plan);
        consortium_file_destroy(&file);
        buf_release(&text);
        json_decref(document);
    }
    snapshot_release(&snapshot);
}
END_TEST

/* ---- what signers see ---- */

static void assert_shown(enum event_type type, const union event_payload *payload, const char *part)
{
    struct acts acts = {0};

    acts_add(&acts, type, payload);
    json_t *shown = acts_describe(&acts, ACTS_RECEIVED);
    assert_says(json_text(json_array_get(shown, 0), "text"), part);
    json_decref(shown);
    acts_release(&acts);
}

START_TEST(nothing_is_hidden_from_a_signer)
{
    static const uint8_t hostile[] = {'a', '\n', 0x1b, 0xe2, 0x80, 0xae, 'b'};
    const struct policy_form form = {.need = 1, .n = 1, .keys = {key_of(1)}};
    struct definition *usual = nullptr, *unusual = nullptr;

    assert_shown(EVENT_KeyNamed,
                 &(union event_payload){.KeyNamed = {key_of(1), span_of(hostile, sizeof(hostile))}},
                 "\"a\\n\\u001B\\u202Eb\"");
    assert_shown(EVENT_KeyNamed, &(union event_payload){.KeyNamed = {key_of(1), log_text("\xff")}},
                 "not UTF-8");
    assert_shown(EVENT_CapabilityGranted,
                 &(union event_payload){.CapabilityGranted = {.capability_id = log_text("@a:a"),
                                                              .subject = key_of(1),
                                                              .rights = {1, {log_text("a/b")}}}},
                 "ALL NAMES");

    const struct span unguarded = log_text("\x91\x82\xa6"
                                           "delete\x01\xa4"
                                           "name\xa1x");
    assert_shown(EVENT_ObjectsTransacted,
                 &(union event_payload){.ObjectsTransacted = {unguarded, 0}}, "do not approve");

    /* A policy whose approvals anybody could use is not summed up like the usual one. */
    ck_assert_int_eq(policy_form_build(&form, &usual, &(struct error_detail){""}), APM_OK);
    json_t *json = definition_json(usual);
    ck_assert_int_eq(
        json_object_del(json_object_get(json_object_get(json, "steps"), "adjudication.Used"), "by"),
        0);
    ck_assert_int_eq(definition_of_json(json, nullptr, &unusual, nullptr), APM_OK);
    assert_shown(
        EVENT_SchemaRegistered,
        &(union event_payload){.SchemaRegistered = {.resource = log_text("p/"),
                                                    .definition = definition_bytes(unusual)}},
        "adjudication.Used");
    json_decref(json);
    definition_free(usual);
    definition_free(unusual);
}
END_TEST

START_TEST(a_revocation_that_validators_would_reject_is_refused)
{
    const struct event_head without_schema = {.type = EVENT_CapabilityRevoked};
    const union event_payload payload = {.CapabilityRevoked = {log_text("A"), 1}};
    uint8_t bytes[256];
    struct span event =
        span_of(bytes, event_encode(&without_schema, &payload, bytes, sizeof(bytes)));
    const struct hash hash = bundle_events_hash(&event, 1);
    json_t *json = acts_to_json(&(struct acts){&event, 1});

    ck_assert_int_eq(acts_from_json(json, &hash, &(struct acts){0}, nullptr), APM_ERR_BAD_INPUT);
    json_decref(json);
}
END_TEST

UNIT_MAIN("plan", nullptr, nullptr, {
    tcase_add_loop_test(tc, a_mistake_is_refused_with_its_place, 0, N_ELEMENTS(bad_files));
    tcase_add_loop_test(tc, a_file_and_a_namespace_give_these_acts, 0, N_ELEMENTS(rows));
    tcase_add_test(tc, an_export_changes_nothing);
    tcase_add_test(tc, nothing_is_hidden_from_a_signer);
    tcase_add_test(tc, a_revocation_that_validators_would_reject_is_refused);
})
