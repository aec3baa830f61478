// Writes security contexts as Spring Session stores them. `security-contexts` runs it.
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.springframework.security.authentication.UsernamePasswordAuthenticationToken;
import org.springframework.security.core.Authentication;
import org.springframework.security.core.GrantedAuthority;
import org.springframework.security.core.authority.AuthorityUtils;
import org.springframework.security.core.context.SecurityContextImpl;
import org.springframework.security.core.userdetails.User;
import org.springframework.security.oauth2.client.authentication.OAuth2AuthenticationToken;
import org.springframework.security.oauth2.core.oidc.OidcIdToken;
import org.springframework.security.oauth2.core.oidc.user.DefaultOidcUser;
import org.springframework.security.oauth2.core.oidc.user.OidcUserAuthority;
import org.springframework.security.oauth2.core.user.DefaultOAuth2User;
import org.springframework.security.saml2.provider.service.authentication.DefaultSaml2AuthenticatedPrincipal;
import org.springframework.security.saml2.provider.service.authentication.Saml2Authentication;
import org.springframework.security.web.authentication.switchuser.SwitchUserGrantedAuthority;

public class SecurityContexts {
    static final String ISSUER = "https://id.example.com";
    static final List<GrantedAuthority> ROLES = AuthorityUtils.createAuthorityList("ROLE_USER", "ROLE_STAFF");
    static Path folder;

    enum Plan { FREE }

    /** An app's own principal, with each kind of field. */
    static class Customer implements Serializable {
        private static final long serialVersionUID = 1;
        long id = 17;
        String name = "Ada Lovelace";
        Plan plan = Plan.FREE;
        Class<?> type = Plan.class;
        Instant since = Instant.EPOCH;
        byte[] picture = {1, 2, 3};
        double balance = 0.5;
        Customer[] family = {this, null};
    }

    static void write(String name, Authentication authentication) throws IOException {
        UUID id = UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8));
        Files.writeString(folder.resolve(name + ".key"), "spring:session:sessions:" + id);
        try (var out = new ObjectOutputStream(Files.newOutputStream(folder.resolve(name + ".value")))) {
            out.writeObject(new SecurityContextImpl(authentication));
        }
    }

    static Authentication byPassword(String username, List<GrantedAuthority> authorities) {
        var user = new User(username, "erased", ROLES);
        var token = UsernamePasswordAuthenticationToken.authenticated(user, null, authorities);
        token.eraseCredentials();
        return token;
    }

    static Authentication byOidc(String nameAttribute) throws IOException {
        String json = "{\"iss\":\"" + ISSUER + "\",\"sub\":\"17\"}";
        String payload = Base64.getUrlEncoder().withoutPadding().encodeToString(json.getBytes(StandardCharsets.UTF_8));
        Map<String, Object> claims = Map.of(
            "iss", new URL(ISSUER), "sub", "17", "preferred_username", "ada", "aud", List.of("shop"), "iat", Instant.EPOCH);
        var idToken = new OidcIdToken("eyJhbGciOiJub25lIn0." + payload + ".", Instant.EPOCH, Instant.ofEpochSecond(60), claims);
        var user = new DefaultOidcUser(List.of(new OidcUserAuthority(idToken)), idToken, nameAttribute);
        return new OAuth2AuthenticationToken(user, user.getAuthorities(), "sojourn");
    }

    public static void main(String[] arguments) throws IOException {
        folder = Path.of(arguments[0]);
        write("visitor", null);
        write("signed-in", byPassword("17", ROLES));
        write("signed-in-text", UsernamePasswordAuthenticationToken.authenticated("17", null, ROLES));
        write("signed-in-oidc", byOidc("sub"));
        write("by-username", byOidc("preferred_username"));
        write("own-principal", UsernamePasswordAuthenticationToken.authenticated(new Customer(), null, ROLES));

        var atGitHub = new DefaultOAuth2User(ROLES, Map.of("id", 17, "name", "99", "username", "99"), "id");
        write("signed-in-oauth", new OAuth2AuthenticationToken(atGitHub, ROLES, "github"));

        var asserted = new DefaultSaml2AuthenticatedPrincipal("17", Map.of("username", List.of("99")));
        write("signed-in-saml", new Saml2Authentication(asserted, "<Response/>", ROLES));

        var switched = new ArrayList<>(ROLES);
        switched.add(new SwitchUserGrantedAuthority("ROLE_PREVIOUS_ADMINISTRATOR", byPassword("99", ROLES)));
        write("signed-in-switch-user", byPassword("17", switched));
    }
}
