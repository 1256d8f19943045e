#include "services/consensus/replica/replica_arena.h"

#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/platform/os/log.h"

/* Loading a saved state needs a second arena, and the rest of the process needs room too. */
constexpr unsigned PARTS_OF_ADDRESS_SPACE = 4;

#define MORE_MEMORY "add memory, or raise vm.overcommit_ratio or the limit on data (ulimit -d)"
#define MORE_ADDRESS_SPACE "raise the limit on address space (ulimit -v, or LimitAS of the unit)"

static bool make_writable(void *bytes, size_t size)
{
    size_t before = (uintptr_t)bytes % (size_t)getpagesize();

    return mprotect((uint8_t *)bytes - before, before + size, PROT_READ | PROT_WRITE) == 0;
}

/* As after a crash, the next start executes the block again. */
[[noreturn]] static void stop(const char *reason, const char *next)
{
    LOG_ERROR("state_too_large", F_STR("reason", reason), F_STR("next", next));
    _exit(apm_err_exit(APM_ERR_FAILED));
}

static void extend(void *bytes, size_t size)
{
    if (!make_writable(bytes, size))
        stop("the kernel refuses more memory for leases, capabilities, actors and objects",
             MORE_MEMORY);
}

static void exhaust(void)
{
    stop("leases, capabilities, actors or objects have outgrown the address space reserved for "
         "them",
         MORE_ADDRESS_SPACE);
}

static const struct arena_host arena_host = {extend, exhaust};

static size_t tables_size_max(void)
{
    struct rlimit limit;

    if (getrlimit(RLIMIT_AS, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY)
        return SIZE_MAX;
    return limit.rlim_cur / PARTS_OF_ADDRESS_SPACE;
}

/* False: nothing is left beyond what genesis needs. */
static bool reserve_half(struct authority_limits *limits)
{
    limits->leases_reserved /= 2;
    limits->capabilities_reserved /= 2;
    limits->actors_reserved /= 2;
    limits->objects_reserved /= 2;
    limits->object_cells_reserved /= 2;
    return limits->leases_reserved > 0;
}

static void *reserve(struct authority_limits *limits)
{
    size_t size_max = tables_size_max();
    bool can_halve = true;
    void *arena;

    limits->leases_reserved = LEASES_HIGHEST;
    limits->capabilities_reserved = CAPABILITIES_HIGHEST;
    limits->actors_reserved = ACTORS_HIGHEST;
    limits->objects_reserved = OBJECTS_HIGHEST;
    limits->object_cells_reserved = OBJECT_CELLS_HIGHEST;
    while (can_halve && execution_tables_size(limits) > size_max)
        can_halve = reserve_half(limits);
    do
        arena = mmap(nullptr, replica_size(limits), PROT_NONE,
                     MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    while (arena == MAP_FAILED && reserve_half(limits));
    return arena;
}

enum apm_err replica_arena_map(struct authority_genesis *genesis, void **ret_arena,
                               struct error_detail *ret_detail)
{
    struct authority_limits *limits = &genesis->limits;
    void *arena = reserve(limits);
    size_t size = replica_size(limits), fixed_size = size - execution_tables_size(limits);

    if (arena == MAP_FAILED)
        return explain(ret_detail, APM_ERR_FAILED,
                       "cannot reserve %zu MiB of address space for the state; " MORE_ADDRESS_SPACE,
                       size / MIB);
    if (!make_writable(arena, fixed_size)) {
        (void)munmap(arena, size);
        return explain(ret_detail, APM_ERR_FAILED,
                       "the kernel refuses to promise %zu MiB for the state; " MORE_MEMORY,
                       fixed_size / MIB);
    }
    if (limits->leases_reserved < LEASES_HIGHEST)
        LOG_WARN("address_space_short",
                 F_U64("leases", limits->leases_reserved > limits->leases ? limits->leases_reserved
                                                                          : limits->leases),
                 F_STR("reason", "this node stops if the state outgrows what it could reserve"),
                 F_STR("next", MORE_ADDRESS_SPACE));
    genesis->arena_host = &arena_host;
    *ret_arena = arena;
    return APM_OK;
}
