/* The engines of this process, which its sessions share. A forked child begins with none. */
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "services/libapm2/base/process_id.h"
#include "services/libapm2/engine/engine.h"

static pthread_once_t fork_handlers_once = PTHREAD_ONCE_INIT;
static pthread_mutex_t pool_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct list pool;
static struct list validator_cache;
/* A process id alone does not tell a child from its ancestors: ids are used again. */
static uint64_t fork_count;

static void lock_pool(void)
{
    MUST(pthread_mutex_lock(&pool_mutex) == 0);
}

static void unlock_pool(void)
{
    MUST(pthread_mutex_unlock(&pool_mutex) == 0);
}

static void forget_parent(void)
{
    pool = (struct list){nullptr, nullptr};
    fork_count++;
    unlock_pool();
}

static void set_fork_handlers(void)
{
    MUST(pthread_atfork(lock_pool, unlock_pool, forget_parent) == 0);
}

uint64_t engine_pool_fork_count(void)
{
    return fork_count;
}

bool engine_is_inherited(const struct engine *engine)
{
    return engine->fork_count != fork_count || engine->process != process_id();
}

/* The program may change its directory. Links are not resolved: a new key may come by a new link.
 */
static char *absolute_path(const char *path)
{
    char *directory = path[0] != '/' ? getcwd(nullptr, 0) : nullptr;
    char *result = directory != nullptr ? mem_printf("%s/%s", directory, path) : mem_strdup(path);

    free(directory);
    return result;
}

struct engine_files {
    char *genesis, *key; /* absolute */
    struct file_version genesis_stamp, key_stamp;
};

/* A file that has changed may hold another actor's key, which the older sessions must not use. */
static bool has_files(struct engine *engine, const struct engine_files *files)
{
    if (engine_is_inherited(engine) || strcmp(engine->key.path, files->key) != 0 ||
        strcmp(engine->genesis_path, files->genesis) != 0 ||
        !file_version_eq(&engine->genesis_stamp, &files->genesis_stamp))
        return false;
    engine_lock(engine);
    bool has_key = file_version_eq(&engine->key.stamp, &files->key_stamp);
    engine_unlock(engine);
    return has_key;
}

static struct engine *find(const struct engine_files *files)
{
    for (struct list_link *link = pool.first; link != nullptr; link = link->next) {
        struct engine *engine = OWNER_OF(link, struct engine, in_pool);
        if (has_files(engine, files)) {
            atomic_fetch_add(&engine->n_references, 1);
            return engine;
        }
    }
    return nullptr;
}

/* What engines have learned of the validators and could not write beside genesis, as in a read-only
 * folder. Later engines of the process begin with it. */
struct cached_validators {
    struct list_link link;
    pid_t process;
    struct succession validators;
    char genesis_path[];
};

static struct cached_validators *find_cached(const char *genesis_path,
                                             const struct apm2_cluster *cluster)
{
    for (struct list_link *link = validator_cache.first; link != nullptr; link = link->next) {
        struct cached_validators *cached = OWNER_OF(link, struct cached_validators, link);
        if (cached->process == process_id() && strcmp(cached->genesis_path, genesis_path) == 0 &&
            hash_eq(&cached->validators.members.set.chain, &cluster->genesis->chain))
            return cached;
    }
    return nullptr;
}

static void add_to_cache(const char *genesis_path, const struct apm2_cluster *cluster)
{
    const struct membership *learned = &cluster->newest->members;
    struct cached_validators *cached = find_cached(genesis_path, cluster);

    if (cached == nullptr) {
        cached = mem_new(1, sizeof(*cached) + strlen(genesis_path) + 1);
        cached->process = process_id();
        memcpy(cached->genesis_path, genesis_path, strlen(genesis_path) + 1);
        list_append(&validator_cache, &cached->link);
    }
    if (learned->set.epoch > cached->validators.members.set.epoch)
        succession_begin(learned, &cached->validators);
    memset(cached->validators.next_move_ms, 0, sizeof(cached->validators.next_move_ms));
    for (uint32_t i = 0; i < learned->n; i++)
        (void)succession_take_card(&cached->validators, &learned->cards[i]);
}

static void cache_validators_of(struct engine *engine)
{
    if (engine_is_inherited(engine))
        return;
    engine_lock(engine);
    if (engine->cluster->is_unkept && succession_is_complete(engine->cluster->newest))
        add_to_cache(engine->genesis_path, engine->cluster);
    engine_unlock(engine);
}

static void load_from_cache(const char *genesis_path, struct apm2_cluster *cluster)
{
    for (struct list_link *link = pool.first; link != nullptr; link = link->next)
        cache_validators_of(OWNER_OF(link, struct engine, in_pool));
    const struct cached_validators *cached = find_cached(genesis_path, cluster);
    if (cached != nullptr)
        cluster_inherit(cluster, &cached->validators.members);
}

/* A node that is drawn by lot spreads the clients over the validators. The variable may name one
 * that has been replaced since, which must not stop the program. */
static void choose_first(struct apm2_setup *setup)
{
    const struct membership *members = &setup->cluster->members;
    const char *name = getenv("APM2_FIRST_NODE");
    uint64_t validators = 0;

    for (uint32_t i = 0; i < members->n; i++)
        validators |= peer_bit(i) & ~setup->cluster->departed;
    setup->first_node = name != nullptr ? member_index(members, name) : members->n;
    if (setup->first_node < members->n && peer_set_has(validators, setup->first_node))
        return;
    MUST(validators != 0);
    for (uint64_t n_passed = apm2_nonce() % peer_set_count(validators); n_passed > 0; n_passed--)
        validators &= validators - 1;
    setup->first_node = peer_set_first(validators);
    setup->seeks_near = true;
}

static struct engine *start(const char *genesis_path, const char *key_path,
                            const struct engine_files *files, struct apm2_error_detail *ret_detail)
{
    struct apm2_setup setup = {.key_path = files->key};
    struct apm2_key *key = nullptr;
    struct engine *engine = nullptr;

    if (apm2_cluster_open(genesis_path, &setup.cluster, ret_detail) &&
        apm2_key_read(key_path, &key, ret_detail)) {
        setup.key = key;
        setup.cluster->queue = CLIENT_QUEUE_FEW;
        load_from_cache(files->genesis, setup.cluster);
        choose_first(&setup);
        (void)engine_start(&setup, &engine, ret_detail);
    }
    apm2_key_close(&key);
    if (engine == nullptr) {
        apm2_cluster_close(&setup.cluster);
        return nullptr;
    }
    engine->genesis_path = mem_strdup(files->genesis);
    engine->genesis_stamp = files->genesis_stamp;
    engine->key.stamp = files->key_stamp; /* its thread has no request yet that could read it */
    list_append(&pool, &engine->in_pool);
    return engine;
}

bool engine_pool_join(const char *genesis_path, const char *key_path, struct engine **ret_engine,
                      struct apm2_error_detail *ret_detail)
{
    const struct engine_files files = {absolute_path(genesis_path), absolute_path(key_path),
                                       file_version_of(genesis_path), file_version_of(key_path)};

    MUST(pthread_once(&fork_handlers_once, set_fork_handlers) == 0);
    lock_pool();
    struct engine *engine = find(&files);
    if (engine == nullptr)
        engine = start(genesis_path, key_path, &files, ret_detail);
    if (engine != nullptr) {
        engine->n_open_sessions++;
        *ret_engine = engine;
    }
    unlock_pool();
    free(files.genesis);
    free(files.key);
    return engine != nullptr;
}

void engine_pool_leave(struct engine *engine)
{
    lock_pool();
    bool is_last = --engine->n_open_sessions == 0;
    if (is_last) {
        list_remove(&engine->in_pool);
        cache_validators_of(engine);
    }
    unlock_pool();
    if (!is_last)
        return;
    engine_stop(engine);
    apm2_cluster_close(&engine->cluster);
}
