/* The store in a service's loop: db_watch watches each of its connections. */
#include "services/consensus/store/store_state.h"

#include <stdlib.h>

static bool on_journal(void *arg, short revents)
{
    (void)revents;
    persist_on_journal(arg);
    return false;
}

void store_attach(struct store *store, struct loop *loop)
{
    struct db *const connections[STORE_CONNECTIONS] = {store->writer, store->projector,
                                                       store->reader};

    for (size_t i = 0; i < STORE_CONNECTIONS; i++)
        db_watch_start(&store->watches[i], connections[i], loop);
    if (store->persist.journal == NULL)
        return;
    store->loop = loop;
    loop_add_fd(loop, journal_fd(store->persist.journal), POLLIN,
                (struct loop_fn){on_journal, store});
}

void store_detach(struct store *store)
{
    for (size_t i = 0; i < STORE_CONNECTIONS; i++)
        db_watch_stop(&store->watches[i]);
    if (store->loop != NULL)
        loop_remove_fd(store->loop, journal_fd(store->persist.journal));
    store->loop = NULL;
}

void store_destroy(struct store **store)
{
    if (*store == NULL)
        return;
    store_detach(*store);
    db_destroy(&(*store)->writer);
    db_destroy(&(*store)->projector);
    db_destroy(&(*store)->reader);
    persist_release(*store);
    commit_release(*store);
    buf_release(&(*store)->epoch.proof);
    free(*store);
    *store = NULL;
}
