/* Logins: the name stays with the rights, and ended ones take no room from anybody. */
#include <sodium.h>

#include "common/pure/base/utf8.h"
#include "common/pure/event/login.h"
#include "services/consensus/authority/lookup/login.h"
#include "services/consensus/authority/query/type_query.h"
#include "tests/support/type_rig.h"
#include "tests/support/unit.h"

enum { ROOT, GATEWAY = 2, JOB, OTHER };

constexpr unsigned TTL_MS = 60000;
#define EVENT(Type, ...) EVENT_##Type, (&(union event_payload){.Type = {__VA_ARGS__}})

static void add_login(struct world *world, struct key key, const char *identity)
{
    const struct login_id id = login_id_of(&key);

    world_event(world, EVENT(KeyEnrolled, text(id.text), key, {1, {text("*/*")}}, .ttl_ms = TTL_MS,
                             .from = text("ci"), .consent = {{1}}, .login = text(identity)));
}

static enum outcome log_in(struct world *world, unsigned int actor, const char *identity)
{
    (void)world_bundle(world, GATEWAY);
    add_login(world, actor_key(actor), identity);
    return world_apply(world)->codes.data[0];
}

static struct world *world_with_job(void)
{
    struct world *world = world_new();

    EXPECT(do_grant(world, ROOT, "ci", GATEWAY, "*/*"), APPLIED);
    EXPECT(log_in(world, JOB, "repo:shop"), APPLIED);
    return world;
}

static bool is_named(const struct world *world, unsigned int actor, const char *name)
{
    const struct key key = actor_key(actor);
    struct key_name_view found;

    return authority_login_name(world->authority, text("kernel"), &key, &found) &&
           span_eq(found.name, text(name));
}

START_TEST(a_login_cannot_leave_its_name_behind)
{
    struct world *world = world_with_job();
    const struct key key = actor_key(JOB);
    const struct login_id id = login_id_of(&key);

    EXPECT(do_grant(world, JOB, "child", OTHER, "lease/*"), CAPABILITY_TOO_DEEP);
    EXPECT(world_do(world, JOB, EVENT(KeyRotated, actor_key(OTHER), .possession = {{1}})),
           KEY_NOT_OWNER);
    EXPECT(world_do(world, GATEWAY, EVENT(KeyRotated, actor_key(OTHER), {{1}}, key)),
           KEY_NOT_OWNER);
    EXPECT(do_revoke(world, JOB, id.text), APPLIED);
    EXPECT(log_in(world, JOB, "repo:other"), KEY_IN_USE);
    EXPECT(do_grant(world, GATEWAY, id.text, OTHER, "lease/*"), CAPABILITY_ID_RESERVED);
    EXPECT(world_do(world, ROOT, EVENT(KeyNamed, key, text("Ann"))), NAME_NOT_ALLOWED);
    EXPECT(log_in(world, OTHER, "repo:shop (via root)"), BAD_PAYLOAD);
    ck_assert(is_named(world, JOB, "repo:shop (via ci)"));
}
END_TEST

START_TEST(neither_the_voucher_nor_another_login_ends_a_lease)
{
    struct world *world = world_with_job();

    EXPECT(log_in(world, OTHER, "repo:shop"), APPLIED);
    EXPECT(do_issue(world, JOB, "lock", TTL_MS), APPLIED);
    EXPECT(do_release(world, OTHER, "lock"), LEASE_NOT_HOLDER);
    EXPECT(do_release(world, GATEWAY, "lock"), LEASE_NOT_HOLDER);
    EXPECT(do_release(world, ROOT, "lock"), APPLIED);
}
END_TEST

static enum outcome add_part(struct world *world, unsigned int voucher, const char *from,
                             uint32_t part, const char *identity)
{
    const struct key key = actor_key(JOB);
    const struct login_id id = login_part_id(&key, part);

    return world_do(world, voucher,
                    EVENT(KeyEnrolled, text(id.text), key, {1, {text("*/*")}}, .ttl_ms = TTL_MS,
                          .from = text(from), .consent = {{1}}, .login = text(identity)));
}

START_TEST(further_parts_have_the_name_and_the_voucher_of_the_first)
{
    struct world *world = world_new();
    const struct key key = actor_key(JOB);
    const struct login_id first = login_id_of(&key), last = login_part_id(&key, 7);

    EXPECT(do_grant(world, ROOT, "ci", GATEWAY, "*/*"), APPLIED);
    EXPECT(do_grant(world, ROOT, "more", GATEWAY, "*/*"), APPLIED);
    EXPECT(do_grant(world, ROOT, "rival", OTHER, "*/*"), APPLIED);
    EXPECT(add_part(world, GATEWAY, "more", 1, "repo:shop"), CAPABILITY_NOT_FOUND);
    EXPECT(log_in(world, JOB, "repo:shop"), APPLIED);
    EXPECT(add_part(world, OTHER, "rival", 1, "repo:shop"), KEY_IN_USE);
    EXPECT(add_part(world, GATEWAY, "more", 1, "repo:sho"), KEY_IN_USE);
    EXPECT(add_part(world, GATEWAY, "more", 1, "repo:shoq"), KEY_IN_USE);
    EXPECT(add_part(world, GATEWAY, "more", 8, "repo:shop"), BAD_PAYLOAD);
    EXPECT(add_part(world, GATEWAY, "more", 7, "repo:shop"), APPLIED);
    EXPECT(add_part(world, GATEWAY, "more", 7, "repo:shop"), KEY_IN_USE);
    EXPECT(do_revoke(world, JOB, first.text), APPLIED);
    EXPECT(add_part(world, GATEWAY, "more", 2, "repo:shop"), CAPABILITY_REVOKED);
    EXPECT(do_issue(world, JOB, "lock", TTL_MS), APPLIED);
    ck_assert(is_named(world, JOB, "repo:shop (via ci)"));
    EXPECT(do_revoke(world, JOB, last.text), APPLIED);
}
END_TEST

static enum outcome extend(struct world *world, unsigned int signer, const char *identity,
                           uint64_t ttl_ms, uint64_t life_max_ms)
{
    const struct key key = actor_key(JOB);
    const struct login_id id = login_id_of(&key);

    return world_do(world, signer,
                    EVENT(LoginExtended, text(id.text), text(identity), ttl_ms, life_max_ms));
}

static uint64_t end_of_login(const struct world *world)
{
    const struct key key = actor_key(JOB);

    return login_find(world->authority, authority_space(world->authority, text("kernel")), &key)
        ->expires_at_ms;
}

/* The ttl and the longest life of an extension at half time, and the life that results. */
static const uint64_t extensions[][3] = {
    {TTL_MS, 9 * TTL_MS, TTL_MS + TTL_MS / 2},
    {9 * TTL_MS, 2 * TTL_MS, 2 * TTL_MS},
    {9 * TTL_MS, 9 * TTL_MS, 3 * TTL_MS}, /* the parent's end */
    {1, 9 * TTL_MS, TTL_MS},
    {9 * TTL_MS, 1, TTL_MS},
};

START_TEST(an_extension_ends_at_the_first_of_its_bounds)
{
    struct world *world = world_with_job();
    const uint64_t begun_ms = world->time_ms;

    EXPECT(world_do(world, ROOT,
                    EVENT(CapabilityAmended, text("ci"), .expires_at_ms = begun_ms + 3 * TTL_MS,
                          .descendants_max = 1)),
           APPLIED);
    world->time_ms = begun_ms + TTL_MS / 2;
    EXPECT(extend(world, GATEWAY, "repo:shop", extensions[_i][0], extensions[_i][1]), APPLIED);
    ck_assert_uint_eq(end_of_login(world), begun_ms + extensions[_i][2]);
    ck_assert(is_named(world, JOB, "repo:shop (via ci)"));
    world->time_ms = begun_ms + extensions[_i][2] - 1;
    EXPECT(do_issue(world, JOB, "lock", TTL_MS), APPLIED);
    world->time_ms++;
    ck_assert(extend(world, GATEWAY, "repo:shop", TTL_MS, 9 * TTL_MS) != OUTCOME_APPLIED);
}
END_TEST

START_TEST(only_its_voucher_extends_a_login_and_only_for_its_identity)
{
    struct world *world = world_with_job();

    EXPECT(extend(world, JOB, "repo:shop", TTL_MS, TTL_MS), CAPABILITY_NOT_OWNER);
    EXPECT(extend(world, ROOT, "repo:shop", TTL_MS, TTL_MS), CAPABILITY_NOT_OWNER);
    EXPECT(extend(world, GATEWAY, "repo:sho", TTL_MS, TTL_MS), CAPABILITY_NOT_OWNER);
    EXPECT(extend(world, GATEWAY, "repo:shoq", TTL_MS, TTL_MS), CAPABILITY_NOT_OWNER);
    EXPECT(world_do(world, ROOT, EVENT(LoginExtended, text("ci"), text("x"), 1, 1)),
           CAPABILITY_NOT_OWNER);
    EXPECT(world_do(
               world, ROOT,
               EVENT(CapabilityAmended, text("ci"), {1, {text("lease/*")}}, .descendants_max = 1)),
           APPLIED);
    EXPECT(extend(world, GATEWAY, "repo:shop", TTL_MS, TTL_MS), NO_RIGHT);
    EXPECT(do_grant(world, ROOT, "more", GATEWAY, "*/*"), APPLIED);
    EXPECT(extend(world, GATEWAY, "repo:shop", TTL_MS, TTL_MS), NO_RIGHT);
}
END_TEST

/* The default tables hold 1,024 names, 4,096 actors and 16,384 capabilities. Nobody logs out. */
START_TEST(more_logins_than_any_table_holds)
{
    struct world *world = world_with_job();
    char longest[EVENT_LOGIN_MAX + 1] = "";

    memset(longest, 'x', EVENT_LOGIN_MAX);
    EXPECT(log_in(world, OTHER, "repo:idle"), APPLIED);
    EXPECT(do_issue(world, JOB, "lock", 100 * TTL_MS), APPLIED);
    for (uint8_t round = 0; round < 20; round++) {
        world->time_ms += TTL_MS;
        (void)world_bundle(world, GATEWAY);
        for (uint32_t i = 0; i < 900; i++)
            add_login(world, (struct key){{0, round, (uint8_t)i, (uint8_t)(i >> 8), 1}},
                      round == 19 ? longest : "job");
        const struct span codes = world_apply(world)->codes;
        for (uint32_t i = 0; i < 900; i++)
            EXPECT(codes.data[i], APPLIED);
        ck_assert(is_named(world, OTHER, "repo:idle (via ci)") == (round < 18));
    }
    ck_assert(is_named(world, JOB, "repo:shop (via ci)"));
    EXPECT(do_grant(world, GATEWAY, "worker", OTHER, "lease/*"), APPLIED);
    EXPECT(world_do(world, GATEWAY, EVENT(KeyNamed, actor_key(OTHER), text("Ann"))), APPLIED);
}
END_TEST

START_TEST(different_subjects_give_different_valid_identities)
{
    static const char *const fillers[] = {"a", "(", "\xe2\x82\xac"};
    const struct login_identity escaped = login_identity_of(text("a (b)\n%"));
    struct login_identity before = {""};
    char subject[2048], *end = subject;

    ck_assert_str_eq(escaped.text, "a %28b%29%0a%25");
    for (uint32_t n = 1; n < 600; n++) {
        end = stpcpy(end, fillers[_i]);
        const struct login_identity identity = login_identity_of(text(subject));
        ck_assert(utf8_is_valid(text(identity.text)) && strlen(identity.text) <= 512);
        ck_assert_str_ne(identity.text, before.text);
        if (_i == 0 && n <= 512)
            ck_assert_str_eq(identity.text, subject);
        before = identity;
    }
}
END_TEST

START_TEST(a_consent_covers_each_of_its_parts)
{
    const struct login_consent meant = {{{{1}}, text("kernel"), text("acme")}, {{2}}, text("job")};
    struct login_consent others[] = {meant, meant, meant, meant, meant};
    uint8_t secret[crypto_sign_SECRETKEYBYTES], statement[LOGIN_CONSENT_BYTES];
    struct sig signature;
    struct key key;

    ck_assert_int_eq(crypto_sign_keypair(key.b, secret), 0);
    login_consent_statement(&meant, statement);
    ck_assert_int_eq(
        crypto_sign_detached(signature.b, nullptr, statement, sizeof(statement), secret), 0);
    ck_assert(login_consent_verify(&meant, &key, &signature));
    ck_assert(!joint_consent_verify(&meant.place, &key, &signature));
    others[0].place.chain.b[0]++;
    others[1].place.space = others[2].place.member = others[3].identity = text("other");
    others[4].voucher.b[0]++;
    for (size_t i = 0; i < N_ELEMENTS(others); i++)
        ck_assert(!login_consent_verify(&others[i], &key, &signature));
}
END_TEST

UNIT_MAIN("login", nullptr, worlds_end, {
    tcase_add_test(tc, a_login_cannot_leave_its_name_behind);
    tcase_add_test(tc, neither_the_voucher_nor_another_login_ends_a_lease);
    tcase_add_test(tc, further_parts_have_the_name_and_the_voucher_of_the_first);
    tcase_add_loop_test(tc, an_extension_ends_at_the_first_of_its_bounds, 0,
                        N_ELEMENTS(extensions));
    tcase_add_test(tc, only_its_voucher_extends_a_login_and_only_for_its_identity);
    tcase_add_test(tc, more_logins_than_any_table_holds);
    tcase_add_loop_test(tc, different_subjects_give_different_valid_identities, 0, 3);
    tcase_add_test(tc, a_consent_covers_each_of_its_parts);
})
