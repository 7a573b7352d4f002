using Xunit;

namespace Hive.Cel.Tests;

/// <summary>Expressions have the results that they have in Kubernetes 1.34, and draw an objection if it refuses them.</summary>
public sealed class KubernetesDialectTests
{
    private static readonly CelEnvironment Environment = new([KeyValuePair.Create("any", CelType.Dyn)]);

    [Theory]
    [InlineData("''.lastIndexOf('a') == -1")]
    [InlineData("ip('2001:db8::1') == ip('2001:DB8:0::1') && ip('::1') != ip('::2')")]
    [InlineData("cidr('10.1.0.0/8').masked() in [cidr('10.0.0.0/8')]")]
    [InlineData("url('https://a/b') == url('https://a/b') && url('https://a/b') != url('https://a/c')")]
    [InlineData("type(ip('::1')) == net.IP && type(optional.none()) == optional_type && type(duration('1s')) == google.protobuf.Duration")]
    [InlineData("string(ip('::102:304')) == '::102:304' && ip('ff12::1').isLinkLocalMulticast() && !isIP('::1.2.3.04')")]
    [InlineData("isURL('mailto:a@b') && isURL('/a b') && !isURL('http://a b/') && !isURL('/%zz') && !isURL('http://a:port')")]
    [InlineData("url('HTTP://u:p@Example.COM:80/é#f').getHost() == 'Example.COM:80'")]
    [InlineData("url('http://a/é#f').getEscapedPath() == '/%C3%A9'")]
    [InlineData("url('/?a=1;b=2&c=%zz&d=+').getQuery() == {'d': [' ']}")]
    [InlineData("!has(any.field) && !dyn(1).?field.hasValue()")]
    [InlineData("optional.of({'a': [1]}).a[0] == optional.of(1) && !optional.of({'a': [1]})['b'][0].hasValue()")]
    [InlineData("optional.of(1).orValue(1 / 0) == 1 && optional.of(1) != null")]
    [InlineData("[1, 2].first().value() == 1 && [1, 2].last().value() == 2 && ![].last().hasValue()")]
    [InlineData("optional.unwrap([optional.of(1), optional.none()]) == [optional.of(1)].unwrapOpt()")]
    [InlineData("{'a': 'b'}.transformMapEntry(k, v, {v: k}) == {'b': 'a'} && [1, 2].exists_one(i, v, i == v - 1 && i > 0)")]
    [InlineData("[1, 2][dyn(1u)] == 2 && [1, 2][dyn(1.0)] == 2 && {'if': 1}.if == 1 && .any == null")]
    [InlineData("[1.5].filter(x, false).sum() + 1.0 == 1.0 && [[], [1]].size() == 2 && [any, any].size() == 2")]
    [InlineData("timestamp('2020-01-01T00:00:00.000000001Z') - timestamp('2020-01-01T00:00:00Z') == duration('1ns')")]
    [InlineData("string(timestamp('2020-01-01T00:00:00.10+02:00')) == '2020-01-01T00:00:00.1+02:00' && int(duration('1s')) == 1000000000")]
    [InlineData("timestamp('2020-07-01T00:00:00Z').getHours('America/New_York') == 20 && timestamp(0).getMinutes('-02:45') == 15")]
    [InlineData("string(123456.0) == '123456' && string(1234567.5) == '1.2345675e+06' && string(0.00001) == '1e-05'")]
    [InlineData("'%.2f %.0f %.0f %e'.format([1234.5, 0.5, 1.5, 0.0012]) == '1,234.50 0 2 1.200000×10⁻⁰³'")]
    [InlineData("'%x %o %b %X%%'.format([-255, 8u, 5, b'\\xfe']) == '-ff 10 101 FE%'")]
    [InlineData("'%s'.format([{'b': ['x', 2.0], 'a': duration('1s')}]) == '{\"a\":duration(\"1s\"), \"b\":[\"x\", 2.000000]}'")]
    [InlineData("'a😀'.replace('', '-') == '-a-😀-' && 'abc'.lastIndexOf('c', 3) == -1 && 'abc'.lastIndexOf('') == 3")]
    public void Expression_is_true_and_draws_no_objection(string expression)
    {
        CelProgram program = Compile(expression);

        Assert.Equal("", program.Objection);
        Assert.Equal(true, Evaluate(program));
    }

    [Theory]
    [InlineData("[1, 'a'].size() == 2", "expected type 'int' but found 'string'")]
    [InlineData("[any, 'a'].size() == 2", "expected type 'dyn' but found 'string'")]
    [InlineData("{'a': 1, 'b': 1.0}.size() == 2", "expected type 'int' but found 'double'")]
    [InlineData("dyn(true)", "must evaluate to bool but got dyn")]
    [InlineData("any.?flag.orValue(true)", "must evaluate to bool but got dyn")]
    [InlineData("[2, 1].sort() == [1, 2]", "undeclared reference to 'sort'")]
    [InlineData("'ab'.reverse() == 'ba'", "undeclared reference to 'reverse'")]
    [InlineData("[1].existsOne(x, x == 1)", "undeclared reference to 'existsOne'")]
    [InlineData("[1].all(namespace, namespace == 1)", "reserved identifier: namespace")]
    [InlineData("{'a-b': true}.`a-b`", "unsupported field name")]
    [InlineData("'é'.matches('\\\\u00e9')", "invalid escape sequence")]
    [InlineData("true || duration('1d') > duration('1h')", "invalid duration argument")]
    [InlineData("true || uint(-1) > 0u", "invalid uint argument")]
    [InlineData("true || {1: true}[dyn(b'')]", "invalid qualifier type")]
    [InlineData("'%.1f'.format([1]) == '1.0'", "%f does not fit 'int'")]
    [InlineData("'%d'.format([1, 2]) == '1'", "too many arguments")]
    public void Expression_that_Kubernetes_refuses_draws_an_objection_and_still_works(string expression, string objection)
    {
        CelProgram program = Compile(expression);

        Assert.Contains(objection, program.Objection, StringComparison.Ordinal);
        Assert.Equal(true, Evaluate(program));
    }

    [Theory]
    [InlineData("double('NaN') < 1.0", "NaN values cannot be ordered")]
    [InlineData("-9223372036854775808 % -1 == 0", "integer overflow")]
    [InlineData("timestamp('9999-01-01T00:00:00Z') - timestamp(0) > duration('0')", "integer overflow")]
    [InlineData("timestamp(0).getHours('Mars/Base') == 0", "unknown time zone Mars/Base")]
    [InlineData("[1, 2].transformMapEntry(i, v, {'a': v}) == {}", "insert failed: key a already exists")]
    [InlineData("'a'.lastIndexOf('a', -1) == -1", "index out of range: -1")]
    public void Evaluation_fails(string expression, string error) => Assert.Equal(new CelError(error), Evaluate(Compile(expression)));

    private static CelProgram Compile(string expression)
    {
        CelProgram? program = Environment.Compile(expression, CelType.Bool, out string error);
        Assert.True(program is not null, error);
        return program;
    }

    private static object? Evaluate(CelProgram program) =>
        program.Evaluate(new CelVariables(("any", null)), new CelBudget(CelProgram.ObjectUnits));
}
