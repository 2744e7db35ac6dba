import { describe, expect, it } from "@jest/globals";
import { stableJavaName } from "./java-names.ts";

describe("stableJavaName", () => {
  it.each([
    ["shop/Till$$Lambda$69.0x00007f62440c74e8.run", "shop/Till$$Lambda_.run"],
    ["shop/Till$$Lambda$146+0x00007f285d11e850/1418555530.add", "shop/Till$$Lambda_.add"],
    ["shop.Till$$Lambda+0x80000006c.868720883.run", "shop.Till$$Lambda_.run"],
    ["shop/Till$$Lambda/0x000000008f146678.accept_[j]", "shop/Till$$Lambda_.accept_[j]"],
    ["shop/Till$$Lambda$12/1831932724.run", "shop/Till$$Lambda_.run"],
    ["shop/Till$$Lambda$12.add", "shop/Till$$Lambda_.add"],
    ["shop/Till$$Lambda$12/00000000A1B2C3D4.run", "shop/Till$$Lambda_.run"],
    ["void shop.Till$$Lambda$7+<hidden>.run()", "void shop.Till$$Lambda_.run()"],
    ["Lshop/Till$$Lambda$7/0x0000000800c01000;::run", "Lshop/Till$$Lambda_;::run"],
    ["java/lang/invoke/LambdaForm$MH.0x00007f285d004400.invoke", "java/lang/invoke/LambdaForm$MH_.invoke"],
    ["java.lang.invoke.LambdaForm$DMH/1831932724.invoke", "java.lang.invoke.LambdaForm$DMH_.invoke"],
    ["shop/Secret+0x00007fa6b100c800/1013860141.<init>", "shop/Secret_.<init>"],
    ["jdk/MHProxy1/Runnable/0x000000008e043800.run", "jdk/MHProxy_/Runnable_.run"],
    [
      "jdk/internal/reflect/GeneratedMethodAccessor204.invoke",
      "jdk/internal/reflect/GeneratedMethodAccessor_.invoke",
    ],
    [
      "sun.reflect.GeneratedConstructorAccessor13.newInstance",
      "sun.reflect.GeneratedConstructorAccessor_.newInstance",
    ],
    [
      "reflect/GeneratedSerializationConstructorAccessor1.a",
      "reflect/GeneratedSerializationConstructorAccessor_.a",
    ],
    ["jdk/proxy2/$Proxy15.pay", "jdk/proxy_/$Proxy_.pay"],
    [
      "jdk/jfr/internal/handlers/EventHandler1575_1798276312883-19678.write",
      "jdk/jfr/internal/handlers/EventHandler_.write",
    ],
    ["Till$$EnhancerBySpringCGLIB$$9f3e.CGLIB$pay$3", "Till$$EnhancerBySpringCGLIB$$_.CGLIB$pay$_"],
    [
      "Till$$EnhancerBySpringCGLIB$$9f3e$$FastClassBySpringCGLIB$$1a.invoke",
      "Till$$EnhancerBySpringCGLIB$$_.invoke",
    ],
    ["Till$$FastClassByGuice$$1234567.apply", "Till$$FastClassByGuice$$_.apply"],
    ["Till$$SpringCGLIB$$0.pay", "Till$$SpringCGLIB$$_.pay"],
    ["Till$HibernateProxy$Zq8xT1aB.getId", "Till$HibernateProxy$_.getId"],
    ["Till$ByteBuddy$Zq8xT1aB$auxiliary$77kLmnOp.call", "Till$ByteBuddy$_$auxiliary$_.call"],
    ["Till$$Lambda$lambda$wrap$2$1830016111.0x00000000000100dd.call", "Till$$Lambda$lambda$wrap$2$_.call"],
    ["Till$$Lambda$pay$977301245.call", "Till$$Lambda$pay$_.call"],
    ["Till$$Lambda$4a8f0c1d2e3b4a5968778695a4b3c2d1e0f90817.run", "Till$$Lambda_.run"],
    ["java/lang/invoke/LambdaForm$MH/1846274136.call", "java/lang/invoke/LambdaForm$MH_.call"],
    ["java/lang/invoke/InjectedInvoker/491044090.invoke_V", "java/lang/invoke/InjectedInvoker_.invoke_V"],
    ["Till$$TypeSwitch/0x00007f62440c74e8.typeSwitch", "Till$$TypeSwitch_.typeSwitch"],
    ["Lcom/sun/proxy/$Proxy7;::pay", "Lcom/sun/proxy/$Proxy_;::pay"],
    ["GeneratedMethodAccessor3.invoke", "GeneratedMethodAccessor_.invoke"],
    ["Till$MockitoMock$40213.pay$accessor$Zq8xT1aB", "Till$MockitoMock$_.pay$accessor$_"],
    ["Till.pay$original$77kLmnOp", "Till.pay$original$_"],
    ["Till$$BeanCopierByCGLIB$$9f3e.copy", "Till$$BeanCopierByCGLIB$$_.copy"],
    ["Till_Accessor_5x1k2q.setProperty", "Till_Accessor__.setProperty"],
    ["Till_$$_jvst9a4_1f.getId", "Till_$$_jvst_.getId"],
  ])("turns %s into %s, which is final", (name, want) => {
    expect([stableJavaName(name), stableJavaName(want)]).toEqual([want, want]);
  });

  it.each([
    "shop/Till$1.run",
    "shop/Till.lambda$pay$0",
    "shop/Till.access$1300",
    "shop/Till$Proxy2Factory.create",
    "shop/Till$Proxy2.create",
    "shop/Till.pay$original$default",
    "shop/Till$$LambdaHelper.run",
    "java/lang/invoke/LambdaForm$Name.internArguments",
    "libc.so.6+0x00007f285d11e850",
    "main+0x30",
    "0x00007f285d11e850",
    "_ZN4core3ptr13drop_in_place$LT$T$GT$17h0123456789abcdefE",
    "github.com/shop/proxy2.(*EventHandler2).Serve",
  ])("keeps %s", (name) => {
    expect(stableJavaName(name)).toBe(name);
  });
});
