/* Waits for a sleeping thread without any system call: on a flag under a mutex, and then on a spin lock. */
#include <pthread.h>
#include <stdio.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP;
static pthread_spinlock_t spin_lock;
static bool is_set;

static void *set_later(void *unused) {
    pthread_spin_lock(&spin_lock);
    usleep(20000);
    pthread_mutex_lock(&mutex);
    is_set = true;
    pthread_mutex_unlock(&mutex);
    usleep(20000);
    puts("releasing");
    pthread_spin_unlock(&spin_lock);
    return unused;
}

int main(int count, char **arguments) {
    pthread_t setter;
    long polls = 0;
    pthread_spin_init(&spin_lock, PTHREAD_PROCESS_PRIVATE);
    pthread_create(&setter, NULL, set_later, NULL);
    for (bool has_seen = false; !has_seen; polls++) {
        pthread_mutex_lock(&mutex);
        has_seen = is_set;
        pthread_mutex_unlock(&mutex);
    }
    pthread_spin_lock(&spin_lock);
    printf("acquired; a second unlock gives %d\n", pthread_mutex_unlock(&mutex));
    if (count > 1) printf("%s %ld\n", arguments[1], polls);
}
