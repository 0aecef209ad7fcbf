/* A server of sets over HTTP, small enough to build with any C library. It listens on port 80, as images often do.
 *
 * usage: store FILE [sync]. `POST /KEY/VALUE` appends a line to the file, and `GET /KEY` returns the key's values. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static void list_values(const char *path, const char *key, char *body) {
    char line_key[64], value[64];
    const char *separator = "";
    FILE *file = fopen(path, "r");
    if (!file) abort();
    body += sprintf(body, "[");
    while (fscanf(file, "%63s %63s", line_key, value) == 2) {
        if (strcmp(line_key, key) != 0) continue;
        body += sprintf(body, "%s%s", separator, value);
        separator = ",";
    }
    sprintf(body, "]");
    fclose(file);
}

int main(int count, char **arguments) {
    static char request[4096], body[1 << 20];
    int file = open(arguments[1], O_WRONLY | O_CREAT | O_APPEND, 0644);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(80)};
    if (file < 0 || listener < 0 || bind(listener, (struct sockaddr *)&address, sizeof address) ||
        listen(listener, 64)) {
        perror("store");
        return 1;
    }
    for (;;) {
        char key[64], value[64];
        int connection = accept(listener, NULL, NULL);
        if (connection < 0) continue;
        ssize_t length = read(connection, request, sizeof request - 1);
        request[length < 0 ? 0 : length] = 0;
        body[0] = 0;
        if (sscanf(request, "POST /%63[^/]/%63s", key, value) == 2) {
            dprintf(file, "%s %s\n", key, value);
            if (count > 2) fsync(file);
        } else if (sscanf(request, "GET /%63s", key) == 1) {
            list_values(arguments[1], key, body);
        }
        if (length > 0) dprintf(connection, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s", strlen(body), body);
        close(connection);
    }
}
