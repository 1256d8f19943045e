/*
 * list - a doubly linked list whose links are members of its items.
 *
 * Pure. A zeroed list is empty, and a zeroed link is in no list.
 */
#ifndef APM2_LIBAPM2_LIST_H
#define APM2_LIBAPM2_LIST_H

#include <stddef.h>

/* The struct of which `pointer` is the `member`. */
#define OWNER_OF(pointer, type, member)                                                            \
    ((type *)(void *)((char *)(pointer) - offsetof(type, member)))

struct list_link {
    struct list_link *previous, *next;
    struct list *list; /* NULL: it is in none */
};

struct list {
    struct list_link *first, *last;
};

/* Does nothing if the link is in no list. */
static inline void list_remove(struct list_link *link)
{
    if (link->list == NULL)
        return;
    *(link->previous != NULL ? &link->previous->next : &link->list->first) = link->next;
    *(link->next != NULL ? &link->next->previous : &link->list->last) = link->previous;
    *link = (struct list_link){NULL, NULL, NULL};
}

/* The link leaves the list that it was in. */
static inline void list_append(struct list *list, struct list_link *link)
{
    list_remove(link);
    *link = (struct list_link){.previous = list->last, .list = list};
    *(list->last != NULL ? &list->last->next : &list->first) = link;
    list->last = link;
}

#endif
