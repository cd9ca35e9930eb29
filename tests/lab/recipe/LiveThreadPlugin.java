package org.opensearch.lab;

import java.util.concurrent.Semaphore;
import org.opensearch.plugins.Plugin;

/**
 * Keeps the JVM alive after its main thread has ended, as Performance Analyzer does in the official images. Before 3.9, a
 * node with such a plugin hangs after a startup exception instead of exiting.
 */
public class LiveThreadPlugin extends Plugin {
  public LiveThreadPlugin() {
    Thread thread = new Thread(new Semaphore(0)::acquireUninterruptibly, "live-thread");
    thread.setDaemon(false);
    thread.start();
  }
}
