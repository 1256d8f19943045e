/* invitations: one card spends one, and the list outlives the program. */
#include "services/consensus/invitations/invitations.h"

#include <stdlib.h>
#include <unistd.h>

#include "tests/support/unit.h"

constexpr unsigned NOW_MS = 1000000;
constexpr unsigned TTL_MS = 60000;

static const struct invitation_life life = {NOW_MS, TTL_MS}, later = {NOW_MS + TTL_MS, TTL_MS};
static char dir[] = "/tmp/invitations-XXXXXX";
static struct invitations *list;
static struct error_detail detail;

static void begin(void)
{
    (void)snprintf(dir, sizeof(dir), "/tmp/invitations-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    list = calloc(1, sizeof(*list));
    ck_assert_int_eq(invitations_open(list, dir, &detail), APM_OK);
}

static void end(void)
{
    (void)unlink(list->path);
    (void)rmdir(dir);
    free(list);
}

static struct hash invite(const char *id)
{
    struct hash secret;

    ck_assert_msg(invitations_add(list, id, life, &secret, &detail) == APM_OK, "%s", detail.text);
    return secret;
}

/* With keys of its own. */
static struct card card_of(const char *id)
{
    struct sign_pair pair;
    struct card card = {.client_port = 9096, .address = "10.0.0.5"};

    sign_pair_new(&pair);
    (void)snprintf(card.id, sizeof(card.id), "%s", id);
    card.key = pair.public_key;
    for (int i = 0; i < CARD_SERVICES_N; i++)
        card.services[i].port = 9090;
    card_sign(&card, &pair);
    sign_pair_wipe(&pair);
    return card;
}

static enum apm_err spend(const struct hash *secret, const struct card *card, uint64_t now_ms)
{
    struct invitation *invitation = invitations_find(list, secret, now_ms);

    return invitation == nullptr
               ? APM_ERR_NOT_FOUND
               : invitations_spend(list, invitation, card, now_ms + REQUEST_LIFE_MS, &detail);
}

START_TEST(the_first_card_spends_it)
{
    struct hash secret = invite("n5");
    struct card mine = card_of("n5"), thief = card_of("n5"), other = card_of("n6");

    ck_assert_int_eq(spend(&secret, &other, NOW_MS), APM_ERR_DENIED);
    ck_assert_int_eq(spend(&secret, &mine, NOW_MS), APM_OK);
    ck_assert_int_eq(spend(&secret, &thief, NOW_MS), APM_ERR_DENIED);
    ck_assert_int_eq(spend(&secret, &mine, NOW_MS), APM_OK);
}
END_TEST

START_TEST(it_ends_by_time)
{
    struct hash secret = invite("n5"), used = invite("n6");
    struct card card = card_of("n6");

    ck_assert_int_eq(spend(&used, &card, NOW_MS + TTL_MS - 1), APM_OK);
    ck_assert_ptr_null(invitations_find(list, &secret, NOW_MS + TTL_MS));
    /* Who has asked can ask how things are, for as long as T0 may approve. */
    ck_assert_int_eq(spend(&used, &card, NOW_MS + REQUEST_LIFE_MS), APM_OK);
    ck_assert_ptr_null(invitations_find(list, &used, NOW_MS + TTL_MS + REQUEST_LIFE_MS));
}
END_TEST

START_TEST(it_can_be_replaced_and_revoked)
{
    struct hash first = invite("n5"), second = invite("n5");

    ck_assert_ptr_null(invitations_find(list, &first, NOW_MS));
    ck_assert_ptr_nonnull(invitations_find(list, &second, NOW_MS));
    ck_assert_int_eq(invitations_revoke(list, "n5", NOW_MS, &detail), APM_OK);
    ck_assert_ptr_null(invitations_find(list, &second, NOW_MS));
    ck_assert_int_eq(invitations_revoke(list, "n5", NOW_MS, &detail), APM_ERR_NOT_FOUND);
}
END_TEST

START_TEST(a_restart_forgets_none)
{
    struct hash open = invite("n5"), used = invite("n6");
    struct card mine = card_of("n6"), thief = card_of("n6");

    ck_assert_int_eq(spend(&used, &mine, NOW_MS), APM_OK);
    memset(list, 0, sizeof(*list));
    ck_assert_int_eq(invitations_open(list, dir, &detail), APM_OK);
    ck_assert_ptr_nonnull(invitations_find(list, &open, NOW_MS));
    ck_assert_int_eq(spend(&used, &thief, NOW_MS), APM_ERR_DENIED);
    ck_assert_int_eq(spend(&used, &mine, NOW_MS), APM_OK);
}
END_TEST

START_TEST(so_many_and_no_more)
{
    struct hash secret;
    char id[16];

    for (uint32_t i = 0; i < INVITATIONS_MAX; i++) {
        (void)snprintf(id, sizeof(id), "new-%u", i);
        secret = invite(id);
    }
    ck_assert_int_eq(invitations_add(list, "late", life, &secret, &detail), APM_ERR_BUSY);
    ck_assert_int_eq(invitations_add(list, "new-3", life, &secret, &detail), APM_OK);
    ck_assert_int_eq(invitations_add(list, "late", later, &secret, &detail), APM_OK);
}
END_TEST

/* A disk that is full or gone: nobody gets a secret that a restart would forget. */
START_TEST(what_cannot_be_kept_is_not_given)
{
    struct hash secret = invite("n5"), other;
    struct card card = card_of("n5");

    (void)snprintf(list->path, sizeof(list->path), "%s/missing/list", dir);
    ck_assert_int_ne(invitations_add(list, "n6", life, &other, &detail), APM_OK);
    ck_assert_uint_eq(list->n, 1);
    ck_assert_int_ne(spend(&secret, &card, NOW_MS), APM_OK);
    ck_assert(!list->list[0].is_spent);
    (void)snprintf(list->path, sizeof(list->path), "%s/invitations.json", dir);
}
END_TEST

UNIT_MAIN("invitations", begin, end, {
    tcase_add_test(tc, the_first_card_spends_it);
    tcase_add_test(tc, it_ends_by_time);
    tcase_add_test(tc, it_can_be_replaced_and_revoked);
    tcase_add_test(tc, a_restart_forgets_none);
    tcase_add_test(tc, so_many_and_no_more);
    tcase_add_test(tc, what_cannot_be_kept_is_not_given);
})
