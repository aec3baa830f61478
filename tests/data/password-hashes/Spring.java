// Prints the rows of Spring Security. `generate` runs it.
import org.springframework.security.crypto.argon2.Argon2PasswordEncoder;
import org.springframework.security.crypto.bcrypt.BCryptPasswordEncoder;
import org.springframework.security.crypto.factory.PasswordEncoderFactories;
import org.springframework.security.crypto.password.*;
import org.springframework.security.crypto.scrypt.SCryptPasswordEncoder;

@SuppressWarnings("deprecation")
public class Spring {
    static final String PASSWORD = "Grüße aus Köln 7";

    static void row(String name, PasswordEncoder encoder, boolean isFast) {
        String hash = "{" + name + "}" + encoder.encode(PASSWORD);
        if (!PasswordEncoderFactories.createDelegatingPasswordEncoder().matches(PASSWORD, hash)) {
            throw new IllegalStateException("Spring refuses its own " + name);
        }
        System.out.printf(
            "{\"source\": \"Spring Security %s {%s}\", \"password\": \"%s\", \"hash\": {\"text\": {\"hash\": \"%s\"}}, \"is_fast\": %b}%n",
            System.getenv("SPRING_VERSION"), name, PASSWORD, hash, isFast);
    }

    public static void main(String[] arguments) {
        row("bcrypt", new BCryptPasswordEncoder(4), false);
        row("argon2", Argon2PasswordEncoder.defaultsForSpringSecurity_v5_2(), false);
        row("argon2@SpringSecurity_v5_8", new Argon2PasswordEncoder(16, 32, 1, 512, 2), false);
        row("scrypt", new SCryptPasswordEncoder(512, 8, 2, 32, 64), false);
        row("scrypt@SpringSecurity_v5_8", new SCryptPasswordEncoder(1024, 4, 1, 32, 16), false);
        row("pbkdf2", Pbkdf2PasswordEncoder.defaultsForSpringSecurity_v5_5(), false);
        row("pbkdf2@SpringSecurity_v5_8", Pbkdf2PasswordEncoder.defaultsForSpringSecurity_v5_8(), false);
        row("sha256", new StandardPasswordEncoder(), true);
        for (String digest : new String[] {"MD5", "SHA-1", "SHA-256"}) {
            row(digest, new MessageDigestPasswordEncoder(digest), true);
        }
        row("ldap", new LdapShaPasswordEncoder(), true);
        row("noop", NoOpPasswordEncoder.getInstance(), true);
    }
}
