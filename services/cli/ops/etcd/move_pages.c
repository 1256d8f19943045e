#include "services/cli/ops/etcd/move_pages.h"

#include <jansson.h>
#include <pthread.h>

#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"

constexpr unsigned READERS_MAX = 3;
/* A short list is not worth further threads and connections. */
constexpr unsigned KEYS_PER_READER_MIN = 16;

struct move_pages {
    pthread_mutex_t lock;
    size_t n_keys, n_taken;
    move_pages_reader *reader;
    const void *context;
    struct command_error *error;
};

void move_pages_pause(struct move_pages *pages)
{
    MUST(pages == nullptr || pthread_mutex_unlock(&pages->lock) == 0);
}

void move_pages_resume(struct move_pages *pages)
{
    MUST(pages == nullptr || pthread_mutex_lock(&pages->lock) == 0);
}

bool move_pages_take(struct move_pages *pages, size_t n_wanted, struct move_slice *ret_slice)
{
    if (pages->n_taken == pages->n_keys || pages->error->err != APM_OK)
        return false;
    *ret_slice =
        (struct move_slice){pages->n_taken, min_u64(pages->n_taken + n_wanted, pages->n_keys)};
    pages->n_taken = ret_slice->end;
    return true;
}

static void *run_reader(void *argument)
{
    struct move_pages *pages = argument;
    struct command_error error = {0};

    move_pages_resume(pages);
    pages->reader(pages->context, pages, &error);
    if (pages->error->err == APM_OK)
        *pages->error = error;
    else
        json_decref(error.causes);
    move_pages_pause(pages);
    return nullptr;
}

void move_pages_read(size_t n_keys, move_pages_reader *reader, const void *context,
                     struct command_error *ret_error)
{
    struct move_pages pages = {.lock = PTHREAD_MUTEX_INITIALIZER,
                               .n_keys = n_keys,
                               .reader = reader,
                               .context = context,
                               .error = ret_error};
    pthread_t others[READERS_MAX - 1];
    size_t n = 0;

    while (n < min_u64(N_ELEMENTS(others), n_keys / KEYS_PER_READER_MIN) &&
           thread_start(&others[n], run_reader, &pages))
        n++;
    (void)run_reader(&pages);
    while (n > 0)
        MUST(pthread_join(others[--n], nullptr) == 0);
}
