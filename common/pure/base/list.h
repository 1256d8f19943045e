/*
 * list - a doubly linked list whose links are members of its items.
 *
 * Give the item a struct list_link for each list that it can be in. Walk a list from `first` along
 * `next`, and get the items with OWNER_OF. A link knows its list, so an item can leave without
 * naming it, and a list must not be copied or moved while it has items.
 *
 * Pure. A zeroed list is empty, and a zeroed link is in no list.
 */
#ifndef APM2_LIST_H
#define APM2_LIST_H

#include "common/pure/base/owner.h"

struct list_link {
    struct list_link *previous, *next;
    struct list *list; /* nullptr: it is in none */
};

struct list {
    struct list_link *first, *last;
};

/* Does nothing if the link is in no list. */
static inline void list_remove(struct list_link *link)
{
    if (link->list == nullptr)
        return;
    *(link->previous != nullptr ? &link->previous->next : &link->list->first) = link->next;
    *(link->next != nullptr ? &link->next->previous : &link->list->last) = link->previous;
    *link = (struct list_link){nullptr, nullptr, nullptr};
}

/* The link leaves the list that it was in. */
static inline void list_append(struct list *list, struct list_link *link)
{
    list_remove(link);
    *link = (struct list_link){.previous = list->last, .list = list};
    *(list->last != nullptr ? &list->last->next : &list->first) = link;
    list->last = link;
}

/* The same for the front of the list. */
static inline void list_prepend(struct list *list, struct list_link *link)
{
    list_remove(link);
    *link = (struct list_link){.next = list->first, .list = list};
    *(list->first != nullptr ? &list->first->previous : &list->last) = link;
    list->first = link;
}

/* Removes the first link and returns it. nullptr: the list is empty. */
static inline struct list_link *list_take(struct list *list)
{
    struct list_link *link = list->first;

    if (link == nullptr)
        return nullptr;
    list->first = link->next;
    *(link->next != nullptr ? &link->next->previous : &list->last) = nullptr;
    *link = (struct list_link){nullptr, nullptr, nullptr};
    return link;
}

/* Empties another list into this one, in linear time. */
static inline void list_append_all(struct list *list, struct list *other)
{
    while (other->first != nullptr)
        list_append(list, list_take(other));
}

#endif
