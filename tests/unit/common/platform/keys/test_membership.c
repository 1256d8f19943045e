/* membership: what consensus writes is what the node's other services follow. */
#include "tests/support/unit.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/keys/membership.h"

static char directory[64], path[96];
static struct genesis *genesis;
static struct membership_view *view;

static void add_card(struct card *cards, unsigned at, const char *id)
{
    struct card *card = &cards[at];

    snprintf(card->id, sizeof(card->id), "%s", id);
    snprintf(card->address, sizeof(card->address), "127.0.11.%u", at + 1);
    card->key.b[0] = (uint8_t)(at + 1);
    card->client_port = CARD_CLIENT_PORT;
    for (unsigned i = 0; i < CARD_SERVICES_N; i++)
        card->services[i].port = card_service_port((enum card_service)i);
}

static void fixture(void)
{
    snprintf(directory, sizeof(directory), "/tmp/apm2-membership-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(directory));
    snprintf(path, sizeof(path), "%s/validators.json", directory);
    genesis = genesis_new();
    genesis->chain.b[0] = genesis->set.chain.b[0] = 7;
    genesis->n_validators = genesis->set.n = 2;
    genesis->set.epoch = 1;
    add_card(genesis->cards, 0, "a");
    add_card(genesis->cards, 1, "b");
    view = calloc(1, sizeof(*view));
    ck_assert_ptr_nonnull(view);
}

static void cleanup(void)
{
    (void)unlink(path);
    (void)rmdir(directory);
    genesis_destroy(&genesis);
    free(view);
}

/* In force from the given epoch: one more validator than in genesis. */
static void write_with_spaces(uint64_t epoch, uint32_t n_spaces)
{
    struct membership *members = calloc(1, sizeof(*members));

    ck_assert_ptr_nonnull(members);
    membership_of_genesis(genesis, members);
    members->set.epoch = epoch;
    members->set.root.b[0] = 9;
    members->set.t0 = (struct t0_set){.n = 2, .threshold = 2, .keys = {{{5}}, {{6}}}};
    members->set.rules = 2;
    members->n = 3;
    add_card(members->cards, 2, "c");
    for (; members->n_spaces < n_spaces; members->n_spaces++)
        members->spaces[members->n_spaces] = (struct made_space){"payments", 40};
    ck_assert_int_eq(membership_write(directory, members), APM_OK);
    free(members);
}

static void write_epoch(uint64_t epoch)
{
    write_with_spaces(epoch, 0);
}

/* Otherwise a client would believe a recovery by T0 keys that were replaced, and not the new ones.
 */
START_TEST(the_next_program_of_any_user_knows_the_t0_keys_in_force)
{
    struct stat status;

    write_epoch(2);
    membership_follow(directory, genesis, view);
    ck_assert_uint_eq(view->members.set.t0.n, 2);
    ck_assert_uint_eq(view->members.set.t0.threshold, 2);
    ck_assert_uint_eq(view->members.set.t0.keys[1].b[0], 6);
    ck_assert_uint_eq(view->members.set.rules, 2);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_uint_eq(status.st_mode & 0777, 0644);
}
END_TEST

/* Somebody forges, its work is judged an epoch later, and one before it has left: then its number
 * is that of an honest validator. */
START_TEST(nobody_answers_for_whoever_had_its_number)
{
    struct membership *members = calloc(1, sizeof(*members));
    struct key liar = genesis->cards[0].key, honest = genesis->cards[1].key;

    ck_assert_ptr_nonnull(members);
    membership_of_genesis(genesis, members);
    ck_assert_uint_eq(membership_index_of(members, &liar), 0);
    ck_assert_uint_eq(membership_index_of(members, &honest), 1);

    members->n = 1;
    members->cards[VALIDATORS_MAX - 1] = members->cards[0]; /* it left, and is a guest */
    members->cards[0] = members->cards[1];
    members->cards[1] = (struct card){.id = ""};
    ck_assert_uint_eq(membership_index_of(members, &honest), 0);
    ck_assert_uint_eq(membership_index_of(members, &liar), VALIDATORS_MAX - 1);

    members->cards[VALIDATORS_MAX - 1] = (struct card){.id = ""};
    ck_assert_uint_eq(membership_index_of(members, &liar), VALIDATORS_MAX);
    free(members);
}
END_TEST

START_TEST(without_a_file_the_validators_of_genesis_count)
{
    membership_follow(directory, genesis, view);
    ck_assert_uint_eq(view->members.n, 2);
    ck_assert_uint_eq(view->members.set.epoch, 1);
    ck_assert(!membership_has_changed(view, 5000));
}
END_TEST

START_TEST(another_epoch_is_noticed_once)
{
    membership_follow(directory, genesis, view);
    write_epoch(2);
    ck_assert(membership_has_changed(view, 5000));
    membership_follow(directory, genesis, view);
    ck_assert_uint_eq(view->members.n, 3);
    ck_assert_uint_eq(view->members.set.n, 3);
    ck_assert_uint_eq(view->members.set.epoch, 2);
    ck_assert_str_eq(view->members.cards[2].id, "c");
    ck_assert(key_eq(&view->members.set.keys[2], &view->members.cards[2].key));
    write_epoch(2);
    ck_assert(!membership_has_changed(view, 10000));
}
END_TEST

START_TEST(so_is_another_namespace)
{
    write_epoch(2);
    membership_follow(directory, genesis, view);
    write_with_spaces(2, 1);
    ck_assert(membership_has_changed(view, 5000));
    membership_follow(directory, genesis, view);
    ck_assert_uint_eq(view->members.n_spaces, 1);
    ck_assert_str_eq(view->members.spaces[0].name, "payments");
    ck_assert_uint_eq(view->members.spaces[0].height, 40);
    ck_assert(!membership_has_changed(view, 10000));
}
END_TEST

START_TEST(a_file_of_another_chain_is_ignored)
{
    write_epoch(2);
    genesis->chain.b[0] = 8;
    membership_follow(directory, genesis, view);
    ck_assert_uint_eq(view->members.n, 2);
}
END_TEST

UNIT_MAIN("membership", fixture, cleanup, {
    tcase_add_test(tc, nobody_answers_for_whoever_had_its_number);
    tcase_add_test(tc, without_a_file_the_validators_of_genesis_count);
    tcase_add_test(tc, another_epoch_is_noticed_once);
    tcase_add_test(tc, so_is_another_namespace);
    tcase_add_test(tc, a_file_of_another_chain_is_ignored);
    tcase_add_test(tc, the_next_program_of_any_user_knows_the_t0_keys_in_force);
})
