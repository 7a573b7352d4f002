using Hive.Transfer.Verdicts;
using Xunit;

namespace Hive.Tests.Composing;

/// <summary>The pages that <c>--wait</c> asks a proxy for. The project has the services <c>app</c> and <c>php</c>.</summary>
public sealed class ProxySettingsTests
{
    private static readonly HashSet<string> Names = ["app", "php"];

    [Theory]
    [InlineData("server { location ~ ^/(api|auth)/ { auth_basic a; proxy_pass http://app:3000; } }", "3000")]
    [InlineData("proxy_pass\n  https://app/a:1;", "443")]
    [InlineData("upstream pool { server php:9000; server other:1; }\nfastcgi_pass pool;", "9000")]
    [InlineData("stream { server { listen 5432; proxy_pass app:5432; } }", "5432")]
    [InlineData("<FilesMatch a>\n SetHandler \"proxy:fcgi://php:9000\"\n</FilesMatch>", "9000")]
    [InlineData("proxy_pass http://app:$port; proxy_pass http://other:1;", "")]
    public void Ports_of_a_backend_are_found_wherever_they_stand(string settings, string ports) =>
        Assert.Equal(ports, string.Join(", ", new ProxySettings(settings).FindPorts(Names)));

    [Fact]
    public void Included_files_are_named_unless_a_shell_would_read_more_into_them() =>
        Assert.Equal(["conf.d/*.inc"], new ProxySettings("location / { include conf.d/*.inc; include '$(id)'; }").Includes);

    [Theory]
    [InlineData("stream { server { listen 5432; proxy_pass app:5432; } }", "")]
    [InlineData("<VirtualHost *:80>\n<Location /two/>\n ProxyPass http://app:3000/\n</Location>\n</VirtualHost>", "80 /two/")]
    [InlineData("server { location / { proxy_pass http://app:3000; } }", "80 /")]
    [InlineData("server { location / { proxy_pass http://other:3000; } }", "")]
    [InlineData("server { # proxy_pass http://app;\n root /www; }", "")]
    [InlineData("server\n{\n listen [::]:8080;\n location /api/\n {\n proxy_pass http://app;\n }\n}", "8080 /api/")]
    [InlineData("server { server_name _ shop.test; location ~ \\.php$ { fastcgi_pass php:9000; } }", "80 http://shop.test/")]
    [InlineData("server { listen 443 ssl; server_name *.shop.test; set $server \"app\"; }", "443 https://www.shop.test/")]
    [InlineData("upstream pool { server app:1; }\nserver { location = /a { proxy_pass http://pool$request_uri; } }", "80 /a")]
    [InlineData("upstream pool { server other:1; }\nserver { location / { proxy_pass http://pool; } }", "")]
    [InlineData("shop.test, www.shop.test {\n reverse_proxy app:3000\n}", "443 https://shop.test/")]
    [InlineData("{\n admin off\n}\n:8080 {\n handle /api/* {\n reverse_proxy app:3000 {\n header_up A {host}\n }\n }\n}", "8080 /api/")]
    [InlineData("http://a.test {\n php_fastcgi php:9000\n}\nb.test {\n reverse_proxy other\n}", "80 http://a.test/")]
    [InlineData("<VirtualHost *:81>\n ServerName a.test\n ProxyPass \"/x\" \"http://app/\"\n</VirtualHost>", "81 http://a.test/x")]
    [InlineData("} } server { { { location", "")]
    public void Only_pages_that_lead_to_the_project_are_found(string settings, string pages)
    {
        IEnumerable<ProxiedPage> found = new ProxySettings(settings).FindPages(Names);

        Assert.Equal(pages, string.Join(", ", found.Select(page => $"{page.Port} {page}")));
    }
}
