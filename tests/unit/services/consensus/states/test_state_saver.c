/* state_saver: a child saves the replica as it was at the fork, and its failures are results. */
#include "services/consensus/states/state_saver.h"

#include <poll.h>
#include <sys/resource.h>

#include "tests/support/made_up_state_file.h"
#include "tests/support/validators_world.h"

static struct replica *replica;
static struct state_saver saver;

static void make_replica(const struct authority_genesis *genesis)
{
    const struct replica_config config = {.genesis = genesis, .ledger_per_actor = MIB};

    ck_assert_int_eq(replica_init(calloc(1, replica_size(&genesis->limits)), &config, &replica),
                     APM_OK);
}

static void apply(const struct world *world, const struct wire_header *header)
{
    (void)replica_apply(replica,
                        &(struct replica_block){header, world->bundles, world->n_bundles, 0});
}

static void fixture(void)
{
    world_watcher.genesis = make_replica;
    world_watcher.block = apply;
    data_dir_make();
}

static void cleanup(void)
{
    state_saver_stop(&saver);
    free(replica); /* the start of its arena */
    worlds_end();
    data_dir_remove();
}

static void pass_point(struct world *world)
{
    (void)world_apply(world);
    ck_assert_int_eq(state_saver_begin(&saver, replica, data_dir), APM_OK);
}

static struct saver_result await_result(void)
{
    struct saver_result result;

    while (!state_saver_reap(&saver, &result))
        (void)poll(nullptr, 0, 2);
    return result;
}

START_TEST(of_points_that_come_too_fast_the_last_is_saved_as_it_was)
{
    struct world *world = world_new();
    struct state_file file;

    for (uint32_t i = 0; i < 9; i++)
        pass_point(world);
    const struct hash root = replica_state_root(replica);
    (void)world_apply(world);
    ck_assert_uint_eq(await_result().height, 1);
    const struct saver_result last = await_result();
    ck_assert(last.height == 9 && last.err == APM_OK);
    ck_assert_uint_eq(state_folder_next(data_dir, 1), 9);
    ck_assert_int_eq(state_file_open(state_path_of(data_dir, 9).text, &file, nullptr), APM_OK);
    ck_assert(hash_eq(&file.manifest.state_root, &root));
    state_file_close(&file);
}
END_TEST

START_TEST(a_waiting_child_holds_no_descriptor_and_may_be_killed)
{
    struct world *world = world_new();
    int ends[2];
    char byte;

    ck_assert_int_eq(pipe(ends), 0);
    pass_point(world);
    pass_point(world);
    (void)close(ends[1]);
    ck_assert_int_eq(read(ends[0], &byte, 1), 0);
    ck_assert_int_eq(kill(saver.waiting.pid, SIGKILL), 0);
    ck_assert_int_eq(await_result().err, APM_OK);
    const struct saver_result killed = await_result();
    ck_assert(killed.err == APM_ERR_FAILED && killed.signal == SIGKILL);
}
END_TEST

START_TEST(a_failed_write_is_named_and_leaves_nothing)
{
    struct world *world = world_new();
    struct rlimit before, small;

    (void)world_apply(world);
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = (struct rlimit){4200, before.rlim_max};
    (void)setrlimit(RLIMIT_FSIZE, &small); /* Check writes to a file too, so nothing is asserted */
    enum apm_err err = state_saver_begin(&saver, replica, data_dir);
    (void)setrlimit(RLIMIT_FSIZE, &before);
    ck_assert_int_eq(err, APM_OK);
    ck_assert_int_eq(await_result().err, APM_ERR_FILE_LIMIT);
    ck_assert_int_eq(rmdir(state_folder(data_dir).text), 0);
    pass_point(world);
    ck_assert_int_eq(await_result().err, APM_OK);
}
END_TEST

UNIT_MAIN("state_saver", fixture, cleanup, {
    tcase_add_test(tc, of_points_that_come_too_fast_the_last_is_saved_as_it_was);
    tcase_add_test(tc, a_waiting_child_holds_no_descriptor_and_may_be_killed);
    tcase_add_test(tc, a_failed_write_is_named_and_leaves_nothing);
})
