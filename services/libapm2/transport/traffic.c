/* Follows the progress of one connection's large frames, using the socket's byte counts. */
#include "services/libapm2/transport/traffic.h"

/* A smaller upload is not followed, because asking the kernel costs a system call. */
constexpr unsigned UPLOAD_BYTES_MIN = 16 * KIB;

static void follow_upload(struct client_upload *upload, const struct io_socket *socket)
{
    const uint64_t n_delivered = io_delivered_bytes(socket);

    if (n_delivered < upload->at) /* libzmq has connected again */
        upload->to = 0;
    upload->at = n_delivered;
}

/* The acknowledged bytes include the overhead of encryption, so an upload seems to end a little
 * early. */
void traffic_note_sending(struct client_traffic *traffic, const struct io_socket *socket,
                          size_t size)
{
    struct client_upload *upload = &traffic->upload;

    if (upload->at < upload->to) {
        upload->to += size;
    } else if (traffic->unanswered_bytes + size >= UPLOAD_BYTES_MIN) {
        upload->from = upload->at = io_delivered_bytes(socket);
        upload->to = upload->from + size;
    }
}

/* The size of an arriving frame is known from its first packet on, and so is the part that is
 * missing. */
void traffic_measure(struct client_traffic *traffic, const struct io_socket *socket,
                     struct inflow_sample *ret_down, struct inflow_sample *ret_up)
{
    const struct arrival arrival = io_arrival(socket);
    struct client_upload *upload = &traffic->upload;

    if (upload->at < upload->to)
        follow_upload(upload, socket);
    *ret_down = (struct inflow_sample){arrival.received_bytes, arrival.lacking_bytes};
    *ret_up =
        (struct inflow_sample){upload->at, upload->at < upload->to ? upload->at - upload->from : 0};
}
