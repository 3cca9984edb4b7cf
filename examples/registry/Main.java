package registry;

import java.util.TreeSet;
import shared.Follower;
import shared.Program;
import shared.Session;

/** Registers an instance of a service for as long as it runs, or follows the instances of a service. */
public final class Main {
    void main(String[] args) {
        Program.run("registry SERVICE ADDRESS|watch", args, arguments -> {
            String service = arguments[0];
            String address = arguments[1];
            String prefix = "/services/" + service + "/";
            if (!address.equals("watch")) {
                // Register once the service is ready, and deregister before it stops serving.
                Session.announce(prefix + address, address);
            }
            try {
                Follower.follow(prefix, (_, instances) -> {
                    String addresses = String.join(" ", new TreeSet<>(instances.values()));
                    System.out.println(service + ": " + (addresses.isEmpty() ? "no instance" : addresses));
                });
            } finally {
                System.out.println("stopped");
            }
        });
    }
}
