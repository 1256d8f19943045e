/* replica_arena: a host that counts memory or address space still runs a replica, or says why not.
 */
#include "services/consensus/replica/replica_arena.h"

#include <stdio.h>
#include <sys/resource.h>

#include "services/consensus/authority/state/state.h"
#include "tests/support/unit.h"

/* Lets the process add so much to what /proc/self/status shows under `name`. */
static void restrict_to(__rlimit_resource_t resource, const char *name, rlim_t more_mib)
{
    FILE *status = fopen("/proc/self/status", "re");
    char line[256];
    rlim_t now_kib = 0;

    ck_assert_ptr_nonnull(status);
    while (fgets(line, sizeof(line), status) != nullptr)
        if (strncmp(line, name, strlen(name)) == 0)
            now_kib = strtoull(line + strlen(name), nullptr, 10);
    ck_assert_int_eq(fclose(status), 0);
    const rlim_t max = now_kib * KIB + more_mib * MIB;
    ck_assert_int_eq(setrlimit(resource, &(struct rlimit){max, max}), 0);
}

/* A copy of the table of leases. */
static struct table open_leases(void)
{
    struct authority_genesis genesis = {.n_grants = 0};
    const struct replica_config config = {.genesis = &genesis, .ledger_per_actor = MIB};
    struct error_detail detail = {""};
    struct replica *replica;
    void *arena;

    ck_assert_int_eq(replica_arena_map(&genesis, &arena, &detail), APM_OK);
    ck_assert_int_eq(replica_init(arena, &config, &replica), APM_OK);
    return replica_authority(replica)->lease_table;
}

static void use_slot(struct table *table, uint32_t slot)
{
    ck_assert(table_reach(table, slot + 1));
    for (uint32_t i = 0; i < table->n_columns; i++)
        memset((uint8_t *)table->columns[i].bytes + slot * table->columns[i].slot_size, 1,
               table->columns[i].slot_size);
}

/* The limit on data counts what strict overcommit counts. In the second run the process exits. */
START_TEST(only_slots_in_use_count_as_memory)
{
    restrict_to(RLIMIT_DATA, "VmData:", 1024);
    struct table table = open_leases();

    ck_assert_uint_eq(table.n_reserved, LEASES_HIGHEST);
    use_slot(&table, _i == 0 ? 200000 : LEASES_HIGHEST - 1);
}
END_TEST

START_TEST(little_address_space_means_fewer_slots)
{
    restrict_to(RLIMIT_AS, "VmSize:", 2048);
    struct table table = open_leases();

    ck_assert_uint_ge(table.n_reserved, LEASES_DEFAULT);
    ck_assert_uint_lt(table.n_reserved, LEASES_HIGHEST);
    use_slot(&table, _i == 0 ? table.n_reserved - 1 : table.n_reserved);
}
END_TEST

START_TEST(too_little_is_refused_with_the_remedy)
{
    struct authority_genesis genesis = {.n_grants = 0};
    struct error_detail detail = {""};
    void *arena;

    restrict_to(_i == 0 ? RLIMIT_AS : RLIMIT_DATA, _i == 0 ? "VmSize:" : "VmData:", 100);
    ck_assert_int_eq(replica_arena_map(&genesis, &arena, &detail), APM_ERR_FAILED);
    ck_assert_ptr_nonnull(strstr(detail.text, _i == 0 ? "ulimit -v" : "ulimit -d"));
}
END_TEST

UNIT_MAIN("replica_arena", nullptr, nullptr, {
    const int stopped = apm_err_exit(APM_ERR_FAILED);
    tcase_add_loop_test(tc, only_slots_in_use_count_as_memory, 0, 1);
    tcase_add_loop_exit_test(tc, only_slots_in_use_count_as_memory, stopped, 1, 2);
    tcase_add_loop_test(tc, little_address_space_means_fewer_slots, 0, 1);
    tcase_add_loop_exit_test(tc, little_address_space_means_fewer_slots, stopped, 1, 2);
    tcase_add_loop_test(tc, too_little_is_refused_with_the_remedy, 0, 2);
})
