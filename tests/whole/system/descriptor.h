/*
 * descriptor - what a simulated process has open.
 *
 * Everything but a file is a queue of packets, each of which becomes readable at its own time.
 */
#ifndef APM2_WHOLE_DESCRIPTOR_H
#define APM2_WHOLE_DESCRIPTOR_H

#include <sys/epoll.h>

#include "tests/whole/system/job.h"

struct packet {
    struct packet *next;
    uint64_t arrival_us;
    void *tag; /* for the sender's use */
    size_t size;
    uint8_t bytes[];
};

enum descriptor_kind {
    DESCRIPTOR_FILE,
    DESCRIPTOR_EVENT,
    DESCRIPTOR_MESSAGES,
    DESCRIPTOR_STREAM,
    DESCRIPTOR_LISTENER, /* the tag of each packet is a stream that waits to be accepted */
};

struct descriptor {
    enum descriptor_kind kind;
    uint32_t n_references;
    bool is_closed;

    struct packet *first;
    struct job *waiter;
    struct descriptor *peer; /* gets an empty packet when this one is closed; or nullptr */

    struct descriptor *epoll; /* that watches this stream; or nullptr */
    struct epoll_event interest;
    bool has_told_epoll;

    struct inode *inode;
    size_t offset; /* in the file, or in a stream's first packet */
};

struct descriptor *descriptor_new(enum descriptor_kind kind);
/* Returns one end, whose `peer` is the other. */
struct descriptor *descriptor_new_pair(void);
int descriptor_install(struct process *process, struct descriptor *descriptor);
/* The running process must have it open. */
struct descriptor *descriptor_of(int fd);
void descriptors_inherit(struct process *child);
void descriptors_close_from(struct process *process, int first);

void descriptor_post(struct descriptor *to, uint64_t arrival_us, void *tag, struct span bytes);
/* Makes the epoll that watches this stream look at it. */
void descriptor_tell_epoll(struct descriptor *stream);
bool descriptor_is_ready(const struct descriptor *descriptor);
/* The caller frees the packet. The first function returns nullptr where the second one waits. */
struct packet *descriptor_take(struct descriptor *descriptor);
struct packet *descriptor_await(struct descriptor *descriptor);
/* Until one of them is ready, or the time has come. Always lets some time pass. */
void descriptors_wait(struct descriptor *const *list, size_t n, uint64_t until_us);

#endif
